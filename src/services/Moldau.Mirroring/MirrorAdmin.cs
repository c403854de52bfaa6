using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Protocol;

namespace Moldau.Mirroring;

/// <summary>
/// Manages the mirrors of a cluster. Each call goes to the coordinator, and throws a <see cref="MirrorException"/> if that refuses it.
/// </summary>
internal sealed class MirrorAdmin(KafkaClient client)
{
    // The coordinator answers after it has asked the source, and a promotion copies the offsets of all groups.
    private static readonly TimeSpan AnswerTime = TimeSpan.FromMinutes(2),
        Pace = TimeSpan.FromMilliseconds(100);

    private int? coordinator;

    /// <summary>Returns all mirrors, by name.</summary>
    public async Task<IReadOnlyList<MirrorStatus>> ListAsync(CancellationToken cancellation) =>
        (await AskAsync(new MirrorRequest(MirrorVerb.Status, null), cancellation)).Mirrors!;

    /// <summary>Returns a mirror.</summary>
    public async Task<MirrorStatus> DescribeAsync(string name, CancellationToken cancellation) =>
        (await AskAsync(new MirrorRequest(MirrorVerb.Status, name), cancellation)).Mirrors![0];

    /// <summary>Creates a mirror, whose owner is the caller. Succeeds also if it exists with this definition and owner.</summary>
    public Task<MirrorPreview> CreateAsync(MirrorDefinition definition, bool isDryRun, CancellationToken cancellation) =>
        DefineAsync(MirrorVerb.Create, definition, isDryRun, cancellation);

    /// <summary>Replaces the definition of a mirror, and makes the caller its owner. The source must be the same cluster.</summary>
    public Task<MirrorPreview> AlterAsync(MirrorDefinition definition, bool isDryRun, CancellationToken cancellation) =>
        DefineAsync(MirrorVerb.Alter, definition, isDryRun, cancellation);

    /// <summary>Deletes a mirror that has no read-only topic left.</summary>
    public Task DeleteAsync(string name, bool isDryRun, CancellationToken cancellation) =>
        AskAsync(new MirrorRequest(MirrorVerb.Delete, name) { IsDryRun = isDryRun }, cancellation);

    /// <summary>Pauses a mirror, or resumes it.</summary>
    public Task SetPausedAsync(string name, bool isPaused, CancellationToken cancellation) =>
        AskAsync(new MirrorRequest(isPaused ? MirrorVerb.Pause : MirrorVerb.Resume, name), cancellation);

    /// <summary>Returns the plan of an order. If the order has that plan's consent, makes one attempt to carry it out.</summary>
    public async Task<MirrorPlan> OrderAsync(string name, MirrorOrder order, CancellationToken cancellation) =>
        (await AskAsync(new MirrorRequest(MirrorVerb.Order, name) { Order = order }, cancellation)).Plan!;

    /// <summary>
    /// Repeats a promotion or failover until it is complete or the time is up, and returns the last plan. One that is not decided by then
    /// has changed nothing.
    /// </summary>
    /// <param name="name">The mirror.</param>
    /// <param name="order">The order, with its consent.</param>
    /// <param name="timeout">The time after which no further attempt begins.</param>
    /// <param name="progress">Gets the plan of each attempt that was not the last.</param>
    /// <param name="cancellation">Stops waiting.</param>
    public async Task<MirrorPlan> CompleteAsync(
        string name,
        MirrorOrder order,
        TimeSpan timeout,
        Action<MirrorPlan> progress,
        CancellationToken cancellation
    )
    {
        long began = client.Scheduler.Time.GetTimestamp();
        while (true)
        {
            MirrorPlan plan = await OrderAsync(name, order, cancellation);
            if (plan.IsComplete || client.Scheduler.Time.GetElapsedTime(began) >= timeout)
                return plan;
            progress(plan);
            await client.Scheduler.Delay(Pace, cancellation);
        }
    }

    /// <summary>Compares the next part of a partition with the source.</summary>
    public async Task<Comparison> CompareAsync(string name, ComparisonRequest part, CancellationToken cancellation) =>
        (await AskAsync(new MirrorRequest(MirrorVerb.Compare, name) { Comparison = part }, cancellation)).Comparison!;

    private async Task<MirrorPreview> DefineAsync(MirrorVerb verb, MirrorDefinition definition, bool isDryRun, CancellationToken token) =>
        (await AskAsync(new MirrorRequest(verb, definition.Name) { Definition = definition, IsDryRun = isDryRun }, token)).Preview!;

    private async Task<MirrorAnswer> AskAsync(MirrorRequest request, CancellationToken cancellation)
    {
        Cluster cluster = client.Cluster;
        long began = cluster.Scheduler.Time.GetTimestamp();
        for (int attempt = 0; ; attempt++)
        {
            bool isLast = cluster.Scheduler.Time.GetElapsedTime(began) >= cluster.Options.OperationTimeout;
            try
            {
                KafkaConnection connection = await (
                    coordinator is { } known ? cluster.BrokerAsync(known, cancellation) : cluster.AnyAsync(attempt > 0, cancellation)
                );
                MirrorAnswer answer = await ServiceCall.SendAsync(
                    connection,
                    MirrorRequest.Service,
                    (request, MirrorJson.Default.MirrorRequest),
                    MirrorJson.Default.MirrorAnswer,
                    AnswerTime,
                    cancellation
                );
                if (answer.Coordinator is not { } other)
                    return answer;
                coordinator = other;
                if (isLast)
                    throw new MirrorException(ErrorCode.CoordinatorNotAvailable, "the brokers disagree about who manages the mirrors");
                if (attempt == 0)
                    continue;
            }
            catch (KafkaException e) when (e.IsRetriable && !isLast)
            {
                coordinator = null;
            }

            await cluster.Scheduler.Delay(Pace, cancellation);
        }
    }
}
