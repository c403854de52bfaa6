using System.Diagnostics;
using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Moldau.Client.Consuming;
using Moldau.Client.Failures;
using Moldau.Client.Producing;
using Moldau.Client.Sharing;

namespace Moldau.Client.Hosting.Workers;

/// <summary>
/// Runs a worker: one loop polls its <see cref="IWorkerGroup{TKey, TValue}"/>, while others handle the records. The loop
/// polls also while all handlers are busy, so that a slow record does not cost the worker its partitions.
/// </summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
internal sealed class WorkerService<TKey, TValue> : BackgroundService, IHostedLifecycleService
{
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(1);

    private readonly WorkerSettings settings;
    private readonly KafkaClient client;
    private readonly ILogger logger;
    private readonly TimeProvider clock;
    private readonly HandlerServices services;
    private readonly WorkDispatcher dispatcher;
    private readonly IWorkerGroup<TKey, TValue> group;
    private readonly RecordProcessor<TKey, TValue> processor;
    private readonly WorkerWatch watch;
    private readonly CancellationTokenSource hurry;

    // Completes also when handlers are cancelled, because they may ignore that.
    private readonly TaskCompletionSource handlersEnded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Exception? failure;
    private int handlers;
    private int isStopping;

    /// <summary>Initializes a worker.</summary>
    /// <param name="settings">Its settings.</param>
    /// <param name="source">The client, producer and serializers.</param>
    /// <param name="services">The services of the handler.</param>
    /// <param name="call">Calls the handler.</param>
    /// <param name="logger">The logger.</param>
    public WorkerService(
        WorkerSettings settings,
        KafkaSource source,
        HandlerServices services,
        RecordCall<TKey, TValue> call,
        ILogger logger
    )
    {
        (this.logger, this.services) = (logger, services);
        (client, clock) = (source.Client, source.Clock);
        // The host waits in real time, whichever clock the application has.
        hurry = new CancellationTokenSource(Timeout.InfiniteTimeSpan, client.Scheduler.Time);
        ConsumerOptions? options = settings.IsShared ? null : source.ConsumerOptionsOf(settings);
        ShareConsumerOptions? shared = settings.IsShared ? source.ShareOptionsOf(settings) : null;
        this.settings = settings = settings with { OpenBytesMax = options?.FetchBytesMax ?? shared!.FetchBytesMax };
        var pause = new WorkPause(settings, client.Scheduler, clock, logger);
        dispatcher = new WorkDispatcher(settings, clock, pause, Wake);
        group = options is null
            ? new ShareGroupWork<TKey, TValue>(settings, shared!, source, dispatcher, logger)
            : new ConsumerGroupWork<TKey, TValue>(settings, options, source, dispatcher, logger);
        var caller = new HandlerCaller<TKey, TValue>(settings, group.Reader, services, call, clock);
        var outputs = new HandlerOutputs<TKey, TValue>(settings, dispatcher, group, client.Scheduler, Fail, logger);
        processor = new RecordProcessor<TKey, TValue>(settings, dispatcher, group, caller, outputs, client.Scheduler, logger);
        watch = new WorkerWatch(settings, dispatcher, pause, group, clock, logger);
        source.Workers.Enqueue(watch);
        settings.Switch?.Changed += OnSwitched;
    }

    /// <inheritdoc/>
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>
    /// Checks that the handler can be created. Not earlier, because it may need other services to have started; until then, such a failure
    /// pauses the worker.
    /// </summary>
    /// <exception cref="InvalidOperationException">It cannot be created, for another reason than an outage.</exception>
    public async Task StartedAsync(CancellationToken cancellationToken)
    {
        try
        {
            await services.CheckAsync();
        }
        catch (HandlerCreationException e)
        {
            // The worker pauses at its first record if the outage lasts.
            if (settings.Rules.KindOf(e.InnerException!) != FailureKind.Outage)
                throw new InvalidOperationException(
                    $"the worker of group '{settings.Group}' for topic '{settings.Topic}' does not start: {e.Message}",
                    e.InnerException
                );
        }
    }

    /// <summary>Begins to stop. The host then stops one service after the other, and its time would not suffice for several workers.</summary>
    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        BeginStop();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        // The host does not wait any longer then.
        await using CancellationTokenRegistration over = cancellationToken.UnsafeRegister(
            static source => ((CancellationTokenSource)source!).Cancel(),
            hurry
        );
        await base.StopAsync(cancellationToken);
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await RunAsync(stoppingToken);
        }
        catch (Exception)
        {
            // If the application catches or ignores the exception, a supervisor must still not see a regular end.
            if (Environment.ExitCode == 0)
                Environment.ExitCode = 1;
            throw;
        }
    }

    /// <summary>Runs the worker until it stops or fails. In a simulation, the caller's scheduler runs all of it.</summary>
    internal async Task RunAsync(CancellationToken stoppingToken)
    {
        group.Subscribe(hurry.Token);
        using IDisposable watching = watch.Start(client.Scheduler);
        hurry.Token.UnsafeRegister(static worker => ((WorkerService<TKey, TValue>)worker!).CancelHandlers(), this);
        await using CancellationTokenRegistration stopping = stoppingToken.UnsafeRegister(
            static worker => ((WorkerService<TKey, TValue>)worker!).BeginStop(),
            this
        );
        handlers = settings.Handlers;
        for (int i = 0; i < settings.Handlers; i++)
            _ = client.Scheduler.Start($"worker of group {settings.Group}", HandleAsync);
        try
        {
            await PollAsync();
        }
        catch (OperationCanceledException) when (hurry.IsCancellationRequested)
        {
            // The host does not wait any longer.
        }
        catch (Exception e)
        {
            Fail(e);
            // The consumer has less time to close than the handlers have to end.
            await handlersEnded.Task;
        }

        await group.CloseAsync();
        if (failure is not null)
            ExceptionDispatchInfo.Throw(failure);
    }

    private void Wake() => group.Wake();

    private void OnSwitched()
    {
        logger.WorkerSwitched(settings.IsSwitchedOff ? "paused" : "resumed", settings.Group, settings.Topic);
        dispatcher.Switched();
    }

    private void BeginStop()
    {
        // Only the first call sets the time: the host stops the worker a second time, and it may fail in between.
        if (Interlocked.Exchange(ref isStopping, 1) == 0)
            hurry.CancelAfter(settings.DrainTime);
        // A share group has no commit for which earlier records have to end.
        dispatcher.Stop(now: settings.IsShared);
    }

    private void CancelHandlers()
    {
        dispatcher.CancelAll();
        handlersEnded.TrySetResult();
    }

    private void Fail(Exception e)
    {
        if (Interlocked.CompareExchange(ref failure, e, null) is null)
            watch.Fail(e);
        BeginStop();
        // The record that has failed keeps the later ones from being committed, so that there is no use in ending earlier ones.
        dispatcher.Stop(now: true);
    }

    private async Task HandleAsync()
    {
        // Records do not belong to the trace in which the host was started.
        Activity.Current = null;
        WorkSlot slot = dispatcher.AddSlot();
        EnqueuedRecords.Current = slot.Enqueued;
        List<ConsumedRecord<TKey, TValue>> records = [];
        while (await dispatcher.NextAsync(slot))
        {
            try
            {
                await processor.ProcessAsync(slot, records);
            }
            catch (Exception e)
            {
                Fail(e);
                processor.ReturnOpen(slot);
            }

            // A handler of batches may keep its list.
            if (settings.HandsOutLists)
                records = [];
            else
                records.Clear();
        }

        if (Interlocked.Decrement(ref handlers) > 0)
            return;
        handlersEnded.TrySetResult();
        group.Wake();
    }

    // Polls until all handlers have ended, so that the worker takes part in rebalances while it stops.
    private async Task PollAsync()
    {
        using ITimer due = clock.CreateTimer(
            static worker => ((WorkerService<TKey, TValue>)worker!).Wake(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        while (Volatile.Read(ref handlers) > 0)
        {
            if (dispatcher.TimeToNext() is { } next)
                due.Change(next, Timeout.InfiniteTimeSpan);
            try
            {
                await group.PollAsync(hurry.Token);
            }
            catch (KafkaException e) when (e.IsRetriable)
            {
                logger.PollFailed(settings.Group, e.Message);
                await client.Scheduler.Delay(PauseAfterFailure, hurry.Token);
            }
        }
    }
}
