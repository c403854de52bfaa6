using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Registry;
using Moldau.Registry.Store;

namespace Moldau.Operations.Diagnosing.Observing;

/// <summary>Reads the topic <c>_schemas</c> as a registry does, wherever one runs.</summary>
internal static class SchemaSearch
{
    // The console examines the cluster within the memory of its node.
    private const long BytesMax = 32 * 1024 * 1024;

    private const string What = "the ids of schemas";

    /// <summary>Returns the versions that have the id of another schema; nothing if the topic is absent, or cannot be read.</summary>
    public static async Task<IReadOnlyList<IdConflict>> FindConflictsAsync(Probe probe)
    {
        if (probe.Status.View.Topics.FirstOrDefault(static topic => topic.Name == SchemaLog.Topic) is not { Partitions: [var first, ..] })
            return [];
        if (probe.Reached.Brokers.Any(broker => broker.Id == first.LeaderId))
            return await probe.TryAsync(first.LeaderId, What, () => ReadAsync(probe.Cluster)) ?? [];
        probe.Skip(What, "their topic has no leader that answers");
        return [];
    }

    private static async Task<IdConflict[]> ReadAsync(IClusterAccess cluster)
    {
        var log = new SchemaLog(cluster.Client, cluster.Timeout, new RegistryOptions(), NullLogger.Instance, BytesMax);
        try
        {
            return [.. (await log.CatchUpAsync(cluster.Cancellation)).State.FindConflicts()];
        }
        finally
        {
            await log.CloseAsync();
        }
    }
}
