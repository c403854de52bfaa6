using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Protocol.Transport;

namespace Moldau.Registry.Hosting;

/// <summary>
/// Follows the topic in one loop: it reads to the end every second, and when a request asks. Requests that wait at the same time share a
/// round. No round waits for an open transaction. Thread-safe.
/// </summary>
internal sealed class TopicFollower(KafkaClient client, TimeSpan timeout, RegistryOptions options, IScheduler scheduler, ILogger logger)
    : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1),
        IntervalWithoutTopic = TimeSpan.FromSeconds(5),
        FirstPause = TimeSpan.FromMilliseconds(1),
        LongestPause = TimeSpan.FromMilliseconds(200);

    private readonly SchemaLog log = new(client, timeout, options, logger);
    private readonly Signal wake = new(scheduler.Time);
    private readonly Lock gate = new();
    private TaskCompletionSource<TopicView>? asked;
    private long? silentSince;
    private bool isLost;

    /// <summary>Gets the last view; null until the topic was read to its end once.</summary>
    public TopicView? View => log.View;

    /// <summary>Gets for how long the rounds have been waiting for the cluster, or failing.</summary>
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
                await RunRoundAsync(stopping);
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
    public Task<TopicView> ReadAsync(CancellationToken cancellation)
    {
        Task<TopicView> round;
        lock (gate)
            round = (asked ??= new TaskCompletionSource<TopicView>(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        wake.Set();
        return round.OrCancelled(cancellation);
    }

    /// <summary>Returns a view up to an offset at least, which waits until the transactions below it have ended.</summary>
    /// <param name="known">The view after which the offset was learned.</param>
    /// <param name="offset">The offset.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The topic cannot be read, or was replaced.</exception>
    public async Task<TopicView> ReadToAsync(TopicView known, long offset, CancellationToken cancellation)
    {
        Backoff pauses = new(scheduler, FirstPause, LongestPause);
        TopicView view = View!;
        for (int round = 0; view.TopicId == known.TopicId; round++)
        {
            if (view.Position >= offset)
                return view;
            if (round > 0)
                await scheduler.Delay(pauses.Next(), cancellation);
            view = await ReadAsync(cancellation);
        }

        throw new KafkaException(ErrorCode.InconsistentTopicId, $"the topic '{SchemaLog.Topic}' was deleted during a change");
    }

    /// <summary>Notes the records that are read from now on in a receipt.</summary>
    public void Watch(WriteReceipt receipt) => log.Receipt = receipt;

    /// <inheritdoc/>
    public void Dispose() => wake.Dispose();

    private async Task RunRoundAsync(CancellationToken stopping)
    {
        TaskCompletionSource<TopicView>? waiting;
        lock (gate)
        {
            (waiting, asked) = (asked, null);
            silentSince ??= scheduler.Time.GetTimestamp();
        }

        try
        {
            TopicView view = await (waiting is null ? log.CatchUpAsync(stopping) : CatchUpOrCreateAsync(stopping));
            lock (gate)
                silentSince = null;
            if (isLost)
                logger.TopicRegained();
            isLost = false;
            waiting?.SetResult(view);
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
        // A registry that nobody uses has no topic. Requests report their own failures.
        if (View is null)
            logger.TopicNotRead(failure.Message);
        else if (!isLost)
            logger.TopicLost(failure.Message);
        isLost = View is not null;
        if (failure.Code != ErrorCode.UnknownTopicOrPartition)
            return;
        // The cluster has answered: the schemas of a deleted topic are not to be served.
        lock (gate)
            silentSince = null;
    }

    private async Task<TopicView> CatchUpOrCreateAsync(CancellationToken stopping)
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
                await CreateAsync(stopping);
                await scheduler.Delay(pauses.Next(), stopping);
            }
        }
    }

    private async Task CreateAsync(CancellationToken cancellation)
    {
        TopicCreation created = (await ServiceTopics.CreateAsync(client.Admin, [SchemaLog.Topic], cancellation))[0];
        if (created.Error != ErrorCode.TopicAlreadyExists)
            created.ThrowIfFailed();
    }
}
