using System.Collections.Concurrent;
using Moldau.Broker.Quotas;
using Moldau.Runtime;
using Moldau.Security;
using Moldau.Security.Authorization;

namespace Moldau.Broker.Node.Auditing;

/// <summary>
/// Records the decisions of the authorizer in a file or a topic. Requests never wait for it: entries are queued, and those that find the
/// queue full are counted in the next record instead.
/// Thread-safe.
/// </summary>
internal sealed class AuditLog(IAuditTarget target, bool includesAllowed, IScheduler scheduler)
    : BackgroundLoop(scheduler, "audit log"),
        IAuditTrail
{
    /// <summary>
    /// Maximum number of decisions in one write to the audit log. As one batch they have less than the 1 MB that a topic accepts by
    /// default, also with the longest names.
    /// </summary>
    private const int AuditEntriesPerWrite = 200;

    private readonly ConcurrentQueue<AuditEntry> queue = new();
    private int queued,
        lost;

    public void Record(Access caller, AclOperation operation, ResourceType type, string name, bool isAllowed)
    {
        if (isAllowed && (!includesAllowed || !IsOfInterest(operation, type, name)))
            return;
        if (Interlocked.Increment(ref queued) > Limits.QueuedAuditEntries)
        {
            Interlocked.Decrement(ref queued);
            Interlocked.Increment(ref lost);
            return;
        }

        string principal = ClientNames.Cut(caller.Principal.Text);
        var entry = new AuditEntry(Scheduler.Time.GetUtcNow(), principal, caller.Host, operation, type, ClientNames.Cut(name), isAllowed)
        {
            Detail = caller.AuditDetail is var (field, value) ? (field, ClientNames.Cut(value)) : null,
        };
        queue.Enqueue(entry);
        Wake();
    }

    /// <summary>Gives up what cannot be written now. Called when the node stops.</summary>
    /// <returns>The number of records that are missing at the end.</returns>
    public async Task<int> CloseAsync()
    {
        target.Close();
        await Idle;
        return Volatile.Read(ref lost);
    }

    // Nodes send requests to each other all the time. In a topic, the record of a follower's fetch would cause the next fetch, and the
    // record of its own write the next write.
    private bool IsOfInterest(AclOperation operation, ResourceType type, string name) =>
        operation != AclOperation.ClusterAction && !target.IsWithin(type, name);

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        if (Take() is not { Count: > 0 } entries)
            return NextTurn.WhenWoken;
        int missing = Interlocked.Exchange(ref lost, 0);
        if (!await target.TryWriteAsync(entries, missing))
            Interlocked.Add(ref lost, missing + entries.Count);
        return NextTurn.Now;
    }

    private List<AuditEntry> Take()
    {
        List<AuditEntry> entries = [];
        while (entries.Count < AuditEntriesPerWrite && queue.TryDequeue(out AuditEntry? entry))
            entries.Add(entry);
        Interlocked.Add(ref queued, -entries.Count);
        return entries;
    }
}
