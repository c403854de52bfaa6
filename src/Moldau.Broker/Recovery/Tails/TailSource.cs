using Moldau.Broker.Partitions;
using Moldau.Broker.Replication;
using Moldau.Client;
using Moldau.Protocol;
using Moldau.Protocol.Transport;

namespace Moldau.Broker.Recovery.Tails;

/// <summary>Represents the answer of a broker to one request.</summary>
/// <param name="Tails">The logs that were asked about.</param>
/// <param name="Ranges">What was asked for each.</param>
/// <param name="Results">The result for each; null if the request has failed.</param>
/// <param name="Failure">Why the request has failed; null if it has not.</param>
internal sealed record TailAnswer(LogTail[] Tails, ReplicaRange[] Ranges, ReplicaRecords[]? Results, string? Failure = null);

/// <summary>Asks one broker what follows the logs of this one, with one request at a time. Used by one loop.</summary>
/// <param name="broker">The node id.</param>
/// <param name="connect">Creates a reader with a connection of its own.</param>
/// <param name="scheduler">The scheduler.</param>
internal sealed class TailSource(int broker, Func<ReplicaReader> connect, IScheduler scheduler)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100),
        ProbeInterval = TimeSpan.FromSeconds(1);

    private readonly List<(ReplicaReader Reader, Task<TailAnswer> Answer)> probes = [];
    private readonly HashSet<LogTail> refused = [];
    private ReplicaReader? reached;
    private Task<TailAnswer>? asking;
    private long lastProbed;

    /// <summary>Gets the node id.</summary>
    public int Broker => broker;

    /// <summary>Gets whether the broker has answered a request.</summary>
    public bool HasAnswered => reached is not null;

    /// <summary>Gets the error of the last request, or of a partition in it; null if there was none.</summary>
    public string? Problem { get; private set; }

    /// <summary>Gets whether a request is in flight, or its answer has not been taken.</summary>
    public bool IsBusy => asking is not null;

    /// <summary>Returns whether the broker has not answered, or its last answer had an error that concerns a log.</summary>
    public bool Fails(LogTail tail) => !HasAnswered || (Problem is not null && (refused.Count == 0 || refused.Contains(tail)));

    /// <summary>Records that the last answer has an error for one log, which says nothing about the others.</summary>
    public void Refused(LogTail tail, ErrorCode error)
    {
        refused.Add(tail);
        Problem = $"{error.KafkaName()} for {tail.Log.Partition}";
    }

    /// <summary>
    /// Tries to reach the broker with empty requests. Called repeatedly until <see cref="HasAnswered"/>. A connection attempt to a machine
    /// without power may hang long after it has returned, so others begin beside it. None is abandoned, because the broker may be slow.
    /// </summary>
    /// <param name="ended">Called on any thread when a request has ended.</param>
    public void Probe(Action ended)
    {
        for (int i = 0; i < probes.Count; i++)
        {
            (ReplicaReader reader, Task<TailAnswer> answer) = probes[i];
            if (!answer.IsCompleted)
                continue;
            lastProbed = scheduler.Time.GetTimestamp();
            Problem = answer.GetAwaiter().GetResult().Failure;
            if (Problem is null)
            {
                reached = reader;
                return;
            }

            probes[i] = (reader, Send(reader, [], ended));
        }

        if (probes.Count > 0 && scheduler.Time.GetElapsedTime(lastProbed) < ProbeInterval)
            return;
        lastProbed = scheduler.Time.GetTimestamp();
        ReplicaReader another = connect();
        probes.Add((another, Send(another, [], ended)));
    }

    /// <summary>Sends a request to a broker that has answered, after a pause if the last one had a problem.</summary>
    /// <param name="tails">The logs.</param>
    /// <param name="ended">Called on any thread when <see cref="TakeAnswer"/> has a result.</param>
    public void Ask(LogTail[] tails, Action ended) => asking = Send(reached!, tails, ended);

    /// <summary>Returns the result of the request; null if it has not ended.</summary>
    public TailAnswer? TakeAnswer()
    {
        if (asking is not { IsCompleted: true } ended)
            return null;
        asking = null;
        TailAnswer answer = ended.GetAwaiter().GetResult();
        Problem = answer.Failure;
        refused.Clear();
        return answer;
    }

    /// <summary>Closes the connections.</summary>
    public async Task CloseAsync()
    {
        foreach ((ReplicaReader reader, _) in probes)
            await reader.CloseAsync();
    }

    private static async Task ReportAsync(Task request, Action ended)
    {
        await request.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        ended();
    }

    private Task<TailAnswer> Send(ReplicaReader reader, LogTail[] tails, Action ended)
    {
        Task<TailAnswer> answer = AskAsync(reader, tails, Array.ConvertAll(tails, static tail => tail.Next), pauses: Problem is not null);
        _ = ReportAsync(answer, ended);
        return answer;
    }

    private async Task<TailAnswer> AskAsync(ReplicaReader reader, LogTail[] tails, ReplicaRange[] ranges, bool pauses)
    {
        if (pauses)
            await scheduler.Delay(RetryPause);
        try
        {
            return new TailAnswer(tails, ranges, await reader.ReadAsync(ranges));
        }
        catch (KafkaException failure)
        {
            return new TailAnswer(tails, ranges, null, failure.Message);
        }
    }
}
