using System.Collections.Concurrent;
using Moldau.Broker.Scheduling;
using Moldau.Protocol.Transport;
using Moldau.Storage;

namespace Moldau.Broker.Recovery.Tails;

/// <summary>
/// Runs a <see cref="RangeCopy"/> for the end of each log, all at once, and meanwhile tries to reach the brokers that they wait for. Runs once.
/// </summary>
/// <param name="node">What the node provides.</param>
/// <param name="sources">The brokers with the other replicas.</param>
/// <param name="limits">How long they are waited for.</param>
internal sealed class TailComparison(TailServices node, IReadOnlyList<TailSource> sources, TailLimits limits)
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100),
        SilentWait = TimeSpan.FromMilliseconds(500);

    private readonly DirectoryThreads threads = new(node.Scheduler);
    private readonly StartingBrokers starting = new(node, limits);
    private readonly ConcurrentQueue<(LogTail Tail, BrokerProblem Problem)> leftOut = [];
    private volatile TaskCompletionSource nextRound = NewSignal(),
        wake = NewSignal();
    private bool hasReportedWait;

    /// <summary>Compares the logs, and completes when the copied records are flushed.</summary>
    /// <returns>The logs that lack records of another replica, with the reason.</returns>
    public async Task<List<(PartitionLog Log, string Reason)>> RunAsync(LogTail[] tails, CancellationToken cancellation)
    {
        TailTarget[] targets =
        [
            .. tails.Select(tail => new TailTarget(node, tail, limits, threads, each => leftOut.Enqueue((tail, each)))),
        ];
        var copies = Task.WhenAll([.. targets.Select(target => CopyAsync(target, cancellation))]);
        _ = WakeAfterAsync(copies);
        Task check = Task.CompletedTask;
        for (wake = NewSignal(); !copies.IsCompleted; wake = NewSignal())
        {
            LogTail[] open = Array.FindAll(tails, static tail => tail.Open.Count > 0);
            // A broker whose turn has not come counts for the majority too.
            TailSource[] awaited = [.. sources.Where(source => Array.Exists(open, tail => tail.Open.Contains(source.Broker)))];
            foreach (TailSource source in awaited.Where(static each => !each.HasAnswered))
                source.Probe(() => wake.TrySetResult());
            if (Array.TrueForAll(open, tail => tail.HasMajority(HasAnswered)))
                limits.MajorityHasAnswered();
            if (check.IsCompleted)
            {
                await check;
                check = starting.CheckAsync([.. from source in awaited where !source.HasAnswered select source.Broker]);
            }

            Report(open, awaited);
            Interlocked.Exchange(ref nextRound, NewSignal()).SetResult();
            await wake.Task.EndsWithinAsync(Tick, node.Scheduler);
        }

        await copies;
        Report([], []);
        List<PartitionLog> grown = [.. targets.Where(static each => each.HasGrown).Select(static each => each.Tail.Log)];
        node.Logger.TailsCompared(tails.Length, grown.Count, limits.CopiedBytes);
        await FlushAsync(grown, cancellation);
        // A heartbeat for the last run must not follow the registration, which needs the same controller.
        await check.WaitAsync(cancellation);
        return
        [
            .. from target in targets where target.Lack is not null select (target.Tail.Log, target.Lack),
            .. grown.Select(static log => (log, "the copied records were not flushed in time")),
        ];
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static string Describe(IEnumerable<BrokerProblem> problems) =>
        string.Join("; ", problems.DistinctBy(static each => each.Broker).Select(static each => $"broker {each.Broker}: {each.Text}"));

    private async Task CopyAsync(TailTarget target, CancellationToken cancellation)
    {
        var copy = new RangeCopy(
            target,
            [.. target.Tail.Open.Select(broker => target.SourceOn(sources.First(each => each.Broker == broker)))]
        );
        for (
            Task round = nextRound.Task;
            await copy.RunAsync(cancellation) is not null && target.Wanted is not null;
            round = nextRound.Task
        )
            await round;
    }

    private async Task WakeAfterAsync(Task copies)
    {
        await copies.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        wake.TrySetResult();
    }

    private bool HasAnswered(int broker) => sources.Any(source => source.Broker == broker && source.HasAnswered);

    private void Report(LogTail[] open, TailSource[] awaited)
    {
        List<(LogTail Tail, BrokerProblem Problem)> left = [];
        while (leftOut.TryDequeue(out (LogTail, BrokerProblem) each))
            left.Add(each);
        Action<int, string> log = node.IsStrict ? node.Logger.TailsAwaitedStrictly : node.Logger.TailsNotCompared;
        if (left.DistinctBy(static each => each.Tail).Count() is > 0 and var tails)
            log(tails, Describe(left.Select(static each => each.Problem)));
        if (hasReportedWait || limits.Elapsed < SilentWait || limits.WaitLeft <= TimeSpan.Zero)
            return;
        if (awaited.Select(static each => each.Problem).OfType<BrokerProblem>().ToArray() is [_, ..] late)
        {
            hasReportedWait = true;
            int logs = open.Count(tail => Array.Exists(late, each => tail.Open.Contains(each.Broker)));
            node.Logger.TailsAwaited(logs, (long)limits.WaitLeft.TotalMilliseconds, Describe(late));
        }
    }

    // Leaves the logs in the list that were not flushed in time.
    private async Task FlushAsync(List<PartitionLog> unflushed, CancellationToken cancellation)
    {
        unflushed.ForEach(static log => log.RequestFlush());
        for (TimeSpan limit = limits.Elapsed + TailLimits.LongWait; unflushed.Count > 0 && limits.Elapsed < limit; )
        {
            await node.Scheduler.Delay(Tick / 10, cancellation);
            unflushed.RemoveAll(static log => log.FlushedOffset >= log.LogEndOffset);
        }
    }
}
