using Moldau.Client;
using Moldau.Connect.Hosting.Configuration;
using Moldau.Connect.Hosting.Rest;
using Moldau.Connect.Hosting.Running;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Web;

namespace Moldau.Connect.Hosting;

/// <summary>
/// Represents a Kafka Connect worker in this process: a member of a Connect cluster with Connect's REST API, and a client of any Kafka.
/// Thread-safe.
/// </summary>
public sealed class ConnectWorker : IAsyncDisposable
{
    private static readonly TimeSpan StartPause = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource stopping = new();
    private readonly TaskCompletionSource completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Worker worker;
    private readonly Herder herder;
    private readonly RestApi api;
    private readonly WebAddress address;
    private Task running = Task.CompletedTask;
    private int isDisposed;

    private ConnectWorker(ConnectWorkerOptions options)
    {
#pragma warning disable RS0030 // This is the composition root of a worker.
        TimeProvider time = TimeProvider.System;
#pragma warning restore RS0030
        WorkerConfig config = new(options.Properties, options.Plugins);
        LogLevels loggers = new(options.LoggerFactory, options.LogLevel);
        address = config.Rest.Listen(time, loggers.CreateLogger("Moldau.Connect"));
        worker = new Worker(config, options.Plugins, config.Rest.Advertise(address), new ThreadPoolScheduler(time, Fail), loggers);
        config.Warn(worker.Logger);
        herder = new Herder(worker);
        api = new RestApi(herder, address);
    }

    /// <summary>Gets the address of the REST API, without a slash at its end.</summary>
    public string Url => address.Url;

    /// <summary>Gets a task that completes when the worker has been disposed, and fails if a bug has ended one of its loops.</summary>
    public Task Completion => completion.Task;

    /// <summary>Starts a worker, and returns when it is a member of its group. It waits for a cluster that cannot be reached yet.</summary>
    /// <exception cref="Moldau.Connect.Configuration.ConfigException">A property is invalid, or the address is in use.</exception>
    /// <exception cref="KafkaException">The cluster refuses the worker, or an internal topic has the wrong settings.</exception>
    public static async Task<ConnectWorker> StartAsync(ConnectWorkerOptions options, CancellationToken cancellation = default)
    {
        var started = new ConnectWorker(options);
        try
        {
            await started.JoinAsync(cancellation);
            return started;
        }
        catch
        {
            await started.DisposeAsync();
            throw;
        }
    }

    /// <summary>Stops the tasks, which commit their offsets, and then leaves the group, so that other workers take them over at once.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref isDisposed, 1) != 0)
        {
            await Completion.Quietly();
            return;
        }

        await api.DisposeAsync();
        address.Listener.Dispose();
        stopping.Cancel();
        await running.Quietly();
        await worker.DisposeAsync();
        stopping.Dispose();
        completion.TrySetResult();
    }

    private async Task JoinAsync(CancellationToken cancellation)
    {
        while (!await TryReadTopicsAsync(cancellation))
            await worker.Scheduler.Delay(StartPause, cancellation);
        running = worker.Scheduler.Start("herder", () => herder.RunAsync(stopping.Token));
        await await Task.WhenAny(herder.Joined, Completion).WaitAsync(cancellation);
        worker.Logger.WorkerReady(worker.Id, worker.Config.GroupId, Url);
    }

    private async Task<bool> TryReadTopicsAsync(CancellationToken cancellation)
    {
        try
        {
            await worker.Client.ConnectAsync(cancellation);
            await worker.StartAsync(cancellation);
            return true;
        }
        // A cluster that starts with the worker may not have all its brokers yet.
        catch (KafkaException e) when (e.IsRetriable || e.Code == ErrorCode.InvalidReplicationFactor)
        {
            worker.Logger.StartDelayed(e.Message);
            return false;
        }
    }

    private void Fail(string loop, Exception failure)
    {
        worker.Logger.LoopFailed(loop, failure);
        completion.TrySetException(failure);
    }
}
