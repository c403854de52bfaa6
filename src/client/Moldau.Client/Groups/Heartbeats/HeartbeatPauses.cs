using Moldau.Client.Clusters;
using Moldau.Client.Waiting;
using Moldau.Runtime;

namespace Moldau.Client.Groups.Heartbeats;

/// <summary>Computes the time between the heartbeats of a member, and logs when they begin to fail.</summary>
internal sealed class HeartbeatPauses(Cluster cluster, string group)
{
    private readonly Backoff backoff = cluster.Retries.NewBackoff();
    private bool isFailing;

    /// <summary>Returns the interval that the coordinator has requested.</summary>
    public TimeSpan AfterAnswer(TimeSpan interval)
    {
        isFailing = false;
        backoff.Reset();
        return interval > TimeSpan.Zero ? interval : cluster.Options.RetryBackoff;
    }

    /// <summary>Returns the pause before a heartbeat is repeated.</summary>
    public TimeSpan AfterFailure(KafkaException reason)
    {
        if (!isFailing)
            cluster.Logger.HeartbeatsFail(group, reason.Message);
        isFailing = true;
        return backoff.Next();
    }
}
