using Moldau.Broker.Partitions;
using Moldau.Broker.Replication;
using Moldau.Client;
using Moldau.Runtime;

namespace Moldau.Broker.Recovery.Tails;

/// <summary>Represents why a broker has not told what follows a log.</summary>
internal sealed record BrokerProblem(int Broker, string Text);

/// <summary>
/// Asks one broker what follows the logs of this one. The questions that arise during a request go into the next one. Thread-safe, except that
/// one loop probes.
/// </summary>
/// <param name="broker">The node id.</param>
/// <param name="connect">Creates a reader with a connection of its own.</param>
internal sealed class TailSource(int broker, Func<ReplicaReader> connect, IScheduler scheduler)
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100),
        ProbeInterval = TimeSpan.FromSeconds(1);

    private readonly List<(ReplicaReader Reader, Task<ReplicaRecords[]?> Answer)> probes = [];
    private readonly Lock gate = new();
    private volatile ReplicaReader? reached;
    private volatile bool hasFailed,
        isAbandoned;
    private List<ReplicaRange>? gathered;
    private Task<ReplicaRecords[]?> last = Task.FromResult<ReplicaRecords[]?>(null);
    private long lastProbed;

    /// <summary>Gets the node id.</summary>
    public int Broker => broker;

    /// <summary>Gets whether the broker has answered a request.</summary>
    public bool HasAnswered => reached is not null;

    /// <summary>Gets or sets the error of the last request, or of a partition in it; null if it had none.</summary>
    public BrokerProblem? Problem { get; set; } = new(broker, "no answer");

    /// <summary>
    /// Tries to reach the broker with empty requests. Called repeatedly until <see cref="HasAnswered"/>. A connection attempt to a machine
    /// without power may hang long after it has returned, so others begin beside it. None is abandoned, because the broker may be slow.
    /// </summary>
    /// <param name="answered">Called on any thread when the next call will find an answer.</param>
    public void Probe(Action answered)
    {
        for (int i = 0; i < probes.Count; i++)
        {
            (ReplicaReader reader, Task<ReplicaRecords[]?> answer) = probes[i];
            if (!answer.IsCompleted)
                continue;
            lastProbed = scheduler.Time.GetTimestamp();
            if (answer.GetAwaiter().GetResult() is not null)
            {
                (hasFailed, Problem, reached) = (false, null, reader);
                return;
            }

            probes[i] = Send(reader);
        }

        if (probes.Count > 0 && scheduler.Time.GetElapsedTime(lastProbed) < ProbeInterval)
            return;
        lastProbed = scheduler.Time.GetTimestamp();
        probes.Add(Send(connect()));

        (ReplicaReader, Task<ReplicaRecords[]?>) Send(ReplicaReader reader)
        {
            Task<ReplicaRecords[]?> answer = ReadAsync(reader, []);
            _ = ReportAsync(answer);
            return (reader, answer);
        }

        async Task ReportAsync(Task<ReplicaRecords[]?> answer)
        {
            if (await answer is not null)
                answered();
        }
    }

    /// <summary>Asks about one log. Returns null if there is no answer.</summary>
    public async Task<ReplicaRecords?> AskAsync(ReplicaRange range, TailLimits limits, CancellationToken cancellation)
    {
        if (reached is not { } reader)
            return null;
        int index;
        Task<ReplicaRecords[]?> response;
        lock (gate)
        {
            if (gathered is null)
                (gathered, last) = ([], SendAfterAsync(last, reader, limits, cancellation));
            (index, response) = (gathered.Count, last);
            gathered.Add(range);
        }

        return (await response)?[index];
    }

    /// <summary>Closes the connections.</summary>
    public async Task CloseAsync()
    {
        isAbandoned = true;
        foreach ((ReplicaReader reader, _) in probes)
            await reader.CloseAsync();
    }

    private async Task<ReplicaRecords[]?> SendAfterAsync(
        Task before,
        ReplicaReader reader,
        TailLimits limits,
        CancellationToken cancellation
    )
    {
        // Always yields, so that the caller has left the lock, and other logs can join the request.
        await before.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.ContinueOnCapturedContext);
        ReplicaRange[] ranges;
        lock (gate)
            (ranges, gathered) = ([.. gathered!], null);
        if (isAbandoned)
            return null;
        Task<ReplicaRecords[]?> answer = ReadAsync(reader, ranges);
        while (!await answer.EndsWithinAsync(Tick, scheduler))
        {
            cancellation.ThrowIfCancellationRequested();
            // A broker that is only slow has until the end.
            if (hasFailed ? limits.IsWaitOver : limits.IsTimeOver)
            {
                isAbandoned = true;
                return null;
            }
        }

        return await answer;
    }

    private async Task<ReplicaRecords[]?> ReadAsync(ReplicaReader reader, ReplicaRange[] ranges)
    {
        try
        {
            ReplicaRecords[] response = await reader.ReadWithStartsAsync(ranges);
            Note(null);
            return response;
        }
        catch (KafkaException failure)
        {
            Note(new BrokerProblem(broker, failure.Message));
            return null;
        }

        // A probe that ends after another one was answered says nothing about the connection that is used.
        void Note(BrokerProblem? problem)
        {
            if ((reached ?? reader) == reader)
                (hasFailed, Problem) = (problem is not null, problem);
        }
    }
}
