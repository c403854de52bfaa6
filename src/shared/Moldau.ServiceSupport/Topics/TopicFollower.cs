using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.ServiceSupport.Topics;

/// <summary>
/// Follows a topic in one loop: it reads to the end every second, and when a request asks. Requests that wait at the same time share a
/// turn. No turn waits for an open transaction. Thread-safe.
/// </summary>
internal sealed class TopicFollower<TState>(TopicReplay<TState> log, TimeSpan timeout, IScheduler scheduler, ILogger logger) : IDisposable
    where TState : class
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1),
        IntervalWithoutTopic = TimeSpan.FromSeconds(5),
        FirstPause = TimeSpan.FromMilliseconds(1),
        LongestPause = TimeSpan.FromMilliseconds(200);

    private readonly Signal wake = new(scheduler.Time);
    private readonly Lock gate = new();
    private TaskCompletionSource<TopicView<TState>>? asked;
    private long? silentSince;
    private bool isLost;

    /// <summary>Occurs on the loop when <see cref="View"/> has another state.</summary>
    public event Action? Changed;

    /// <summary>Gets the topic.</summary>
    public StateTopic Topic => log.Subject;

    /// <summary>Gets the last view; null until the topic was read to its end once.</summary>
    public TopicView<TState>? View => log.View;

    /// <summary>Gets for how long the turns have been waiting for the cluster, or failing.</summary>
    public TimeSpan Silence
    {
        get
        {
            lock (gate)
                return silentSince is { } since ? scheduler.Time.GetElapsedTime(since) : TimeSpan.Zero;
        }
    }

    /// <summary>Runs the loop until it is stopped.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        using CancellationTokenRegistration registration = stopping.UnsafeRegister(_ => wake.Set(), null);
        try
        {
            while (!stopping.IsCancellationRequested)
            {
                await RunTurnAsync(stopping);
                await wake.WaitAsync(View is null ? IntervalWithoutTopic : Interval);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // Requests that wait are cancelled by the same token.
        }
        finally
        {
            await log.CloseAsync();
        }
    }

    /// <summary>Returns a view with all changes that were answered before the call. Creates the topic if there is none.</summary>
    /// <exception cref="KafkaException">The topic cannot be read.</exception>
    public Task<TopicView<TState>> ReadAsync(CancellationToken cancellation)
    {
        Task<TopicView<TState>> turn;
        lock (gate)
            turn = (asked ??= new TaskCompletionSource<TopicView<TState>>(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        wake.Set();
        return turn.OrCancelled(cancellation);
    }

    /// <summary>Returns a view with all transactions that had begun before the call, which waits until they have ended.</summary>
    /// <exception cref="KafkaException">The topic cannot be read, or was replaced.</exception>
    public async Task<TopicView<TState>> ReadSettledAsync(CancellationToken cancellation)
    {
        TopicView<TState> known = await ReadAsync(cancellation);
        return await ReadToAsync(known, await EndsAsync(known, cancellation), cancellation);
    }

    /// <summary>Returns the high watermarks of the partitions of a view.</summary>
    /// <exception cref="KafkaException">The topic cannot be read.</exception>
    public Task<IReadOnlyDictionary<int, long>> EndsAsync(TopicView<TState> known, CancellationToken cancellation) =>
        TopicReader.EndsAsync(log.Client, Topic.Name, known.Positions.Keys, IsolationLevel.ReadUncommitted, cancellation);

    /// <summary>Returns a view up to some offsets at least, which waits until the transactions below them have ended.</summary>
    /// <param name="known">The view after which the offsets were learned.</param>
    /// <param name="offsets">The offset for each partition.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The topic cannot be read, or was replaced.</exception>
    public async Task<TopicView<TState>> ReadToAsync(
        TopicView<TState> known,
        IReadOnlyDictionary<int, long> offsets,
        CancellationToken cancellation
    )
    {
        Backoff pauses = new(scheduler, FirstPause, LongestPause);
        TopicView<TState> view = View!;
        for (int reads = 0; view.TopicId == known.TopicId; reads++)
        {
            if (view.HasReached(offsets))
                return view;
            if (reads > 0)
                await scheduler.Delay(pauses.Next(), cancellation);
            view = await ReadAsync(cancellation);
        }

        throw new KafkaException(ErrorCode.InconsistentTopicId, $"the topic '{Topic.Name}' was deleted during a change");
    }

    /// <summary>Starts the next turn at once, for a caller that knows of a change and does not wait for it.</summary>
    public void Refresh() => wake.Set();

    /// <summary>Notes the records that are read from now on in a receipt.</summary>
    public void Watch(WriteReceipt receipt) => log.Watch(receipt);

    /// <inheritdoc/>
    public void Dispose() => wake.Dispose();

    private async Task RunTurnAsync(CancellationToken stopping)
    {
        TaskCompletionSource<TopicView<TState>>? waiting;
        lock (gate)
        {
            (waiting, asked) = (asked, null);
            silentSince ??= scheduler.Time.GetTimestamp();
        }

        try
        {
            TState? before = View?.State;
            TopicView<TState> view = await (waiting is null ? log.CatchUpAsync(stopping) : CatchUpOrCreateAsync(stopping));
            lock (gate)
                silentSince = null;
            if (isLost)
                logger.TopicRegained(Topic.Service);
            isLost = false;
            waiting?.SetResult(view);
            if (view.State != before)
                Changed?.Invoke();
        }
        catch (KafkaException e)
        {
            Report(e);
            waiting?.SetException(e);
            // All requests may have given up: reading the exception marks it as observed.
            _ = waiting?.Task.Exception;
        }
    }

    private void Report(KafkaException failure)
    {
        // A service that nobody uses has no topic. Requests report their own failures.
        if (View is null)
            logger.TopicNotRead(Topic.Service, failure.Message);
        else if (!isLost)
            logger.TopicLost(Topic.Service, Topic.Outage, failure.Message);
        isLost = View is not null;
        if (failure.Code != ErrorCode.UnknownTopicOrPartition)
            return;
        // The cluster has answered: the state of a deleted topic is not to be served.
        lock (gate)
            silentSince = null;
    }

    private async Task<TopicView<TState>> CatchUpOrCreateAsync(CancellationToken stopping)
    {
        Backoff pauses = new(scheduler, FirstPause, LongestPause);
        long begun = scheduler.Time.GetTimestamp();
        while (true)
        {
            try
            {
                return await log.CatchUpAsync(stopping);
            }
            catch (KafkaException e) when (e.Code == ErrorCode.UnknownTopicOrPartition && scheduler.Time.GetElapsedTime(begun) < timeout)
            {
                // Also if the broker does not know yet that it was created.
                await log.CreateAsync(stopping);
                await scheduler.Delay(pauses.Next(), stopping);
            }
        }
    }
}
