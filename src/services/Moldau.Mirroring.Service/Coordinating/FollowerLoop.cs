using Moldau.Client;
using Moldau.Mirroring.Service.Following;
using Moldau.Runtime;

namespace Moldau.Mirroring.Service.Coordinating;

/// <summary>Contains the status of a follower, and what its last complete pass has found.</summary>
internal sealed record FollowerView(FollowerStatus Status, FollowerResult? Result);

/// <summary>Runs the passes of one follower, independently of the others.</summary>
internal sealed class FollowerLoop : BackgroundLoop
{
    private readonly MirrorUpkeep upkeep;
    private volatile FollowerView view;

    public FollowerLoop(MirrorHost host, MirrorUpkeep upkeep, IFollower follower, FollowerView? earlier)
        : base(host.Scheduler, "mirror follower", host.Node.Memory)
    {
        (this.upkeep, Follower, Source) = (upkeep, follower, new SharedSource(host, upkeep.Current, Stopping));
        view = earlier ?? new FollowerView(new FollowerStatus(follower.Kind, 0, null, null), null);
    }

    public IFollower Follower { get; }

    public SharedSource Source { get; }

    public FollowerView View => view;

    /// <summary>Gets the time of which the copy has the state; null if there is none yet.</summary>
    public long? CopiedAtMs => view.Status.At?.ToUnixTimeMilliseconds();

    public static string PluralOf(CopiedKind kind) =>
        kind == CopiedKind.Group ? "committed offsets"
        : kind == CopiedKind.Acl ? "ACLs"
        : "schemas";

    /// <summary>Makes a pass, with a client of <see cref="Source"/>. Returns why its final topics cannot be promoted.</summary>
    public async Task<IReadOnlyList<string>> PassAsync(FollowerPass pass, CancellationToken cancellation)
    {
        try
        {
            return await FollowAsync(pass, cancellation);
        }
        catch (KafkaException failure)
        {
            Failed(failure);
            return [$"{PluralOf(Follower.Kind)} cannot be copied: {failure.Message}"];
        }
    }

    /// <inheritdoc/>
    public override async Task StopAsync()
    {
        await base.StopAsync();
        await Source.SettleAsync();
        await Follower.DisposeAsync();
        await Source.CloseAsync();
    }

    /// <inheritdoc/>
    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        long began = Scheduler.Time.GetTimestamp();
        try
        {
            if (upkeep.IsFollowing)
                await Source.UseAsync(async (client, token) => upkeep.IsFollowing ? await FollowAsync(upkeep.PassWith(client), token) : []);
        }
        catch (KafkaException failure)
        {
            Failed(failure);
            return NextTurn.After(Limits.PassInterval);
        }

        await Scheduler.Delay(Follower.RestAfter(Scheduler.Time.GetElapsedTime(began)), stopped);
        TimeSpan left = Limits.PassInterval - Scheduler.Time.GetElapsedTime(began);
        return left > TimeSpan.Zero ? NextTurn.Within(left) : NextTurn.Now;
    }

    private async Task<IReadOnlyList<string>> FollowAsync(FollowerPass pass, CancellationToken cancellation)
    {
        FollowerResult result = await Follower.PassAsync(pass, cancellation);
        DateTimeOffset? at = result.AsOfMs is { } ms ? DateTimeOffset.FromUnixTimeMilliseconds(ms) : view.Status.At;
        view = new FollowerView(new FollowerStatus(Follower.Kind, result.Count, at, null), result);
        return result.Waits;
    }

    private void Failed(KafkaException failure) => view = view with { Status = view.Status with { Problem = failure.Message } };
}
