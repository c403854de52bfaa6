using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Client.Groups;

/// <summary>Defines the events that heartbeats detect.</summary>
internal enum HeartbeatResult
{
    /// <summary>The group rebalances, and the member has to join again.</summary>
    Rebalance,

    /// <summary>The coordinator has removed the member or started a new generation without it: the partitions are lost.</summary>
    Lost,

    /// <summary>Another consumer with the same instance id has replaced the member.</summary>
    Fenced,

    /// <summary>The caller has not polled within <see cref="ConsumerOptions.PollIntervalMax"/>, and the member has to leave.</summary>
    Idle,
}

/// <summary>Sends the heartbeats of a member in one generation.</summary>
internal sealed class HeartbeatLoop(
    Cluster cluster,
    GroupConnection connection,
    ConsumerOptions options,
    string group,
    Func<TimeSpan> sincePoll,
    Action<Generation, long> accepted,
    Action<Generation, HeartbeatResult, KafkaException?> report
)
{
    private long answeredAt;

    /// <summary>
    /// Gets the time at which the last answered heartbeat was sent, as a timestamp of the clock. Before the first one, this is the time of
    /// the join.
    /// </summary>
    public long AnsweredAt => Volatile.Read(ref answeredAt);

    /// <summary>Sends heartbeats until <paramref name="stop"/> is cancelled, or until the membership has ended.</summary>
    public async Task RunAsync(Generation generation, CancellationToken stop)
    {
        Backoff backoff = cluster.Retries.NewBackoff();
        TimeSpan pause = options.HeartbeatInterval;
        bool isFailing = false;
        Volatile.Write(ref answeredAt, cluster.Scheduler.Time.GetTimestamp());
        try
        {
            while (true)
            {
                await cluster.Scheduler.Delay(pause, stop);
                if (sincePoll() > options.PollIntervalMax)
                {
                    report(generation, HeartbeatResult.Idle, null);
                    return;
                }

                (KafkaException? failure, HeartbeatResult? result) = await SendAsync(generation, stop);
                // Heartbeats continue during a rebalance, because the caller may take a while to revoke its partitions.
                if (result is HeartbeatResult.Lost or HeartbeatResult.Fenced)
                    return;
                bool fails = failure is not null && result is null;
                if (fails && !isFailing)
                    cluster.Logger.HeartbeatsFail(group, failure!.Message);
                if (!fails)
                    backoff.Reset();
                pause = fails ? Shorter(backoff.Next(), options.HeartbeatInterval) : options.HeartbeatInterval;
                isFailing = fails;
            }
        }
        catch (OperationCanceledException)
        {
            // A new generation has begun, or the consumer is closed.
        }
    }

    // Other errors may be temporary. If they are not, the session expires and the next JoinGroup reports the reason.
    private static HeartbeatResult? Read(KafkaException? failure) =>
        failure?.Code switch
        {
            ErrorCode.RebalanceInProgress => HeartbeatResult.Rebalance,
            ErrorCode.UnknownMemberId or ErrorCode.IllegalGeneration => HeartbeatResult.Lost,
            ErrorCode.FencedInstanceId => HeartbeatResult.Fenced,
            _ => null,
        };

    /// <summary>Sends one heartbeat and reports the event that its response contains.</summary>
    public async Task<(KafkaException? Failure, HeartbeatResult? Result)> SendAsync(Generation generation, CancellationToken stop)
    {
        long start = cluster.Scheduler.Time.GetTimestamp();
        KafkaException? failure = await TrySendAsync(generation, stop);
        HeartbeatResult? result = Read(failure);
        if ((failure is null || result is not null) && start > AnsweredAt)
            Volatile.Write(ref answeredAt, start);
        if (failure is null || result == HeartbeatResult.Rebalance)
            accepted(generation, start);
        if (result is not null)
            report(generation, result.Value, failure);
        return (failure, result);
    }

    private async Task<KafkaException?> TrySendAsync(Generation generation, CancellationToken stop)
    {
        try
        {
            await connection.SendAsync(
                _ => new HeartbeatRequest
                {
                    GroupId = group,
                    GenerationId = generation.Id,
                    MemberId = generation.MemberId,
                    GroupInstanceId = options.GroupInstanceId,
                },
                ApiKey.Heartbeat,
                short.MaxValue,
                static (HeartbeatResponse response) => (ErrorCode)response.ErrorCode,
                Shorter(options.SessionTimeout / 2, cluster.Options.RequestTimeout),
                stop
            );
            return null;
        }
        catch (KafkaException e)
        {
            return e;
        }
    }

    private static TimeSpan Shorter(TimeSpan left, TimeSpan right) => left < right ? left : right;
}
