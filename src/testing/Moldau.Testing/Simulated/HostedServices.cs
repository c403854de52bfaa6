using System.Reflection;
using System.Runtime.ExceptionServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Moldau.Testing.Simulated;

/// <summary>
/// Runs the hosted services of an application on the thread that calls it. The host of .NET would start each <see cref="BackgroundService"/> on the
/// thread pool, and continue there itself.
/// </summary>
internal sealed class HostedServices(IServiceProvider services)
{
    private static readonly MethodInfo Execute = typeof(BackgroundService).GetMethod(
        "ExecuteAsync",
        BindingFlags.Instance | BindingFlags.NonPublic
    )!;

    private readonly IHostedService[] all = [.. services.GetServices<IHostedService>()];
    private readonly List<Task> loops = [];
    private readonly TaskCompletionSource ended = new();
    private Exception? failure;

    /// <summary>Runs all services until the token is cancelled, and stops them in order.</summary>
    /// <exception cref="Exception">That of a service which has failed.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var stopping = new CancellationTokenSource();
        foreach (IHostedLifecycleService service in all.OfType<IHostedLifecycleService>())
            await service.StartingAsync(CancellationToken.None);
        foreach (IHostedService service in all)
            await StartAsync(service, stopping.Token);
        foreach (IHostedLifecycleService service in all.OfType<IHostedLifecycleService>())
            await service.StartedAsync(CancellationToken.None);
        using (cancellation.Register(() => ended.TrySetResult()))
            await ended.Task;
        await StopAsync(stopping);
    }

    private async Task StartAsync(IHostedService service, CancellationToken stopping)
    {
        if (service is BackgroundService && !HasOwnStart(service.GetType()))
            loops.Add(FollowAsync((Task)Execute.Invoke(service, [stopping])!));
        else
            await service.StartAsync(CancellationToken.None);
    }

    private async Task StopAsync(CancellationTokenSource stopping)
    {
        IHostedService[] last = [.. all.Reverse()];
        foreach (IHostedLifecycleService service in last.OfType<IHostedLifecycleService>())
            await service.StoppingAsync(CancellationToken.None);
        stopping.Cancel();
        foreach (Task loop in loops)
            await loop;
        foreach (IHostedService service in last)
            await service.StopAsync(CancellationToken.None);
        foreach (IHostedLifecycleService service in last.OfType<IHostedLifecycleService>())
            await service.StoppedAsync(CancellationToken.None);
        if (failure is not null)
            ExceptionDispatchInfo.Throw(failure);
    }

    private static bool HasOwnStart(Type service) =>
        service.GetMethod(nameof(IHostedService.StartAsync), [typeof(CancellationToken)])?.DeclaringType != typeof(BackgroundService);

    private async Task FollowAsync(Task loop)
    {
        try
        {
            await loop;
        }
        catch (OperationCanceledException)
        {
            // It was stopped.
        }
        catch (Exception e)
        {
            failure ??= e;
            ended.TrySetException(e);
        }
    }
}
