using Moldau.Client;
using Moldau.Operations.Groups;
using Moldau.Tables;

namespace Moldau.Operations.Tables;

/// <summary>Finds out whether workers for tables run.</summary>
internal static class TableWorkerGroup
{
    /// <summary>The remedy for a cluster without a worker.</summary>
    public const string HowToStart = "Start the nodes with --tables LOCATION, or run 'moldau table worker --tables LOCATION'.";

    /// <summary>Returns the number of workers; null if the cluster does not tell this user.</summary>
    public static async Task<int?> CountAsync(IClusterAccess cluster)
    {
        try
        {
            return (await DescribedGroup.FindAsync(cluster, TableAdmin.WorkerGroup)).Members.Count;
        }
        catch (KafkaException)
        {
            return null;
        }
    }

    /// <summary>Returns whether a group is that of the workers or of a table, which no application reads with.</summary>
    public static bool IsOwn(string group) =>
        group == TableAdmin.WorkerGroup || group.StartsWith(TableAdmin.TableGroupPrefix, StringComparison.Ordinal);
}
