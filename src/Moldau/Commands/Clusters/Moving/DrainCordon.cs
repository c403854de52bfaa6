using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations.AutoBalancing;
using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Clusters.Moving;

/// <summary>Cordons a drained broker where automatic balancing would take it for a new one, and fill it again.</summary>
internal static class DrainCordon
{
    private const string Key = "cordoned.log.dirs";

    /// <summary>Returns whether the broker has to be cordoned, and says so.</summary>
    public static async Task<bool> AnnounceAsync(Session session, ClusterView view, int node)
    {
        try
        {
            if (
                !view.ToPlan().Any(broker => broker.Id == node && broker.Use is BrokerUse.Balanced or BrokerUse.Avoided)
                || await BalancingBroker.FindAsync(session, view.Directories.Keys) is null
            )
                return false;
        }
        catch (KafkaException e) when (e.Code == ErrorCode.ClusterAuthorizationFailed)
        {
            // Draining does not need the permission to read the configuration.
            return false;
        }

        Terminal.Warning(
            $"draining cordons broker {node}, so that automatic balancing does not fill it again. To use it again: moldau config delete broker {Key} --name {node}"
        );
        return true;
    }

    /// <summary>Cordons the broker. A failure is a warning, because the broker is drained all the same.</summary>
    public static async Task SetAsync(Session session, int node)
    {
        try
        {
            await session.Admin.Configs.AlterAsync(
                new ConfigResource(ConfigResourceType.Broker, $"{node}"),
                [new ConfigChange(Key, ConfigOperation.Set, "*")],
                cancellation: session.Cancellation
            );
        }
        catch (KafkaException e)
        {
            Terminal.Warning($"automatic balancing will fill broker {node} again, because it cannot be cordoned: {e.Message}");
        }
    }
}
