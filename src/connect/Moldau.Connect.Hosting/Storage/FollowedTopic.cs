using Microsoft.Extensions.Logging;
using Moldau.Runtime;
using Moldau.ServiceSupport.Topics;

namespace Moldau.Connect.Hosting.Storage;

/// <summary>Follows an internal topic from its start until it is disposed. Thread-safe.</summary>
internal sealed class FollowedTopic<TState> : IAsyncDisposable
    where TState : class
{
    private readonly InternalTopic<TState> log;
    private readonly IScheduler scheduler;
    private readonly CancellationTokenSource stopping = new();
    private Task? following;

    public FollowedTopic(InternalTopic<TState> log, IScheduler scheduler, ILogger logger)
    {
        this.log = log;
        this.scheduler = scheduler;
        Follower = new TopicFollower<TState>(log, Limits.ReadTime, scheduler, logger);
    }

    public TopicFollower<TState> Follower { get; }

    public string Name => log.Subject.Name;

    /// <summary>Gets the last state, which is about a second old. Only after the start.</summary>
    public TState State => Follower.View!.State;

    /// <summary>Creates or checks the topic, and reads it. May be called again after a failure.</summary>
    public async Task StartAsync(CancellationToken cancellation)
    {
        await log.PrepareAsync(cancellation);
        following ??= scheduler.Start(Name, () => Follower.RunAsync(stopping.Token));
        await ReadAsync(cancellation);
    }

    /// <summary>Returns a state with all changes that were answered before the call.</summary>
    public async Task<TState> ReadAsync(CancellationToken cancellation) => (await Follower.ReadAsync(cancellation)).State;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        stopping.Cancel();
        // The scheduler has reported a loop that failed.
        await (following ?? Task.CompletedTask).Quietly();
        Follower.Dispose();
    }
}
