using System.Collections.Concurrent;
using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Runtime;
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
    private readonly ConcurrentQueue<(ComparedReplica Tail, BrokerProblem Problem)> leftOut = [];
    private volatile TaskCompletionSource nextTick = NewSignal(),
        wake = NewSignal();
    private bool hasReportedWait;

    /// <summary>Compares the logs, and completes when the copied records are flushed.</summary>
    public async Task RunAsync(ComparedReplica[] tails, CancellationToken cancellation)
    {
        // An earlier comparison with these limits may have awaited other brokers.
        limits.IsNobodyStarting = false;
        TailTarget[] targets =
        [
            .. from tail in tails.OfType<LogTail>() select new TailTarget(node, tail, limits, threads, each => Failed(tail, each)),
        ];
        IEnumerable<Task> questions = tails.OfType<MissingLog>().Select(log => AskAsync(log, cancellation));
        var copies = Task.WhenAll([.. targets.Select(target => CopyAsync(target, cancellation)), .. questions]);
        _ = WakeAfterAsync(copies);
        Task check = Task.CompletedTask;
        for (wake = NewSignal(); !copies.IsCompleted; wake = NewSignal())
        {
            ComparedReplica[] open = Array.FindAll(tails, static tail => tail.Open.Count > 0);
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
            Interlocked.Exchange(ref nextTick, NewSignal()).SetResult();
            await wake.Task.EndsWithinAsync(Tick, node.Scheduler);
        }

        await copies;
        Invariant.That(Array.TrueForAll(tails, static tail => tail.Open.Count == 0));
        Report([], []);
        foreach (LogTail tail in tails.OfType<LogTail>().Where(static tail => tail.IsUncompared && tail.LacksCommitted))
            tail.Lack ??= "a broker with later committed records has stopped answering";
        foreach (PartitionLog log in Array.FindAll(targets, static each => each.TryTakeStart()).Select(static each => each.Tail.Log))
            await threads.RunAsync(log.Directory.Path, () => log.PersistLogStart());
        List<LogTail> grown = [.. targets.Where(static each => each.HasGrown).Select(static each => each.Tail)];
        node.Logger.TailsCompared(tails.Length, grown.Count, limits.CopiedBytes);
        await FlushAsync(grown, cancellation);
        // A heartbeat for the last run must not follow the registration, which needs the same controller.
        await check.WaitAsync(cancellation);
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static string Describe(IEnumerable<BrokerProblem> problems) =>
        string.Join("; ", problems.DistinctBy(static each => each.Broker).Select(static each => $"broker {each.Broker}: {each.Text}"));

    private async Task CopyAsync(TailTarget target, CancellationToken cancellation)
    {
        var copy = new RangeCopy(target, [.. SourcesOf(target.Tail).Select(target.SourceOn)]);
        for (Task tick = nextTick.Task; await copy.RunAsync(cancellation) is not null && target.Wanted is not null; tick = nextTick.Task)
            await tick;
    }

    private async Task AskAsync(MissingLog log, CancellationToken cancellation)
    {
        for (Task tick = nextTick.Task; ; tick = nextTick.Task)
        {
            foreach (TailSource source in SourcesOf(log).Where(each => log.IsDue(each.Broker)))
            {
                if (await source.AskAsync(log.Question, limits, cancellation) is not { } answer)
                    Failed(log, source.Problem ?? new BrokerProblem(source.Broker, "no answer in time"));
                else if (!log.TryNote(source.Broker, answer))
                    Failed(log, source.Problem = new BrokerProblem(source.Broker, $"{answer.Error.KafkaName()} for {log.Name}"));
            }

            if (log.Open.Count == 0)
                return;
            await tick;
            cancellation.ThrowIfCancellationRequested();
        }
    }

    private IEnumerable<TailSource> SourcesOf(ComparedReplica tail) =>
        tail.Open.Select(broker => sources.First(each => each.Broker == broker));

    private void Failed(ComparedReplica tail, BrokerProblem problem)
    {
        if (!limits.IsWaitOver)
            return;
        leftOut.Enqueue((tail, problem));
        tail.IsUncompared = true;
        tail.LeftOut.Add(problem.Broker);
        tail.Close(problem.Broker);
    }

    private async Task WakeAfterAsync(Task copies)
    {
        await copies.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        wake.TrySetResult();
    }

    private bool HasAnswered(int broker) => sources.Any(source => source.Broker == broker && source.HasAnswered);

    private void Report(ComparedReplica[] open, TailSource[] awaited)
    {
        List<(ComparedReplica Tail, BrokerProblem Problem)> left = [];
        while (leftOut.TryDequeue(out (ComparedReplica, BrokerProblem) each))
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

    private async Task FlushAsync(List<LogTail> unflushed, CancellationToken cancellation)
    {
        unflushed.ForEach(static tail => tail.Log.RequestFlush());
        for (TimeSpan limit = limits.Elapsed + TailLimits.LongWait; unflushed.Count > 0 && limits.Elapsed < limit; )
        {
            await node.Scheduler.Delay(Tick / 10, cancellation);
            unflushed.RemoveAll(static tail => tail.Log.FlushedOffset >= tail.Log.LogEndOffset);
        }

        unflushed.ForEach(static tail => tail.Lack ??= "the copied records were not flushed in time");
    }
}
