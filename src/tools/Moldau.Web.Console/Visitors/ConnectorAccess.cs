using Moldau.Client;
using Moldau.Operations;
using Moldau.Operations.Connectors;
using Moldau.Security;

namespace Moldau.Web.Visitors;

/// <summary>
/// Reads connectors for a visitor. Connect has no ACLs, and the console has one login at the worker, so those of the Kafka cluster decide:
/// Describe on the cluster shows connectors, and Alter changes them.
/// </summary>
internal static class ConnectorAccess
{
    /// <summary>The explanation for a console without a worker.</summary>
    public const string WhyNone = "This console knows no Connect cluster.";

    /// <summary>Returns whether a visitor has an operation on the cluster.</summary>
    public static async Task<bool> AllowsAsync(IClusterAccess cluster, AclOperation operation) =>
        (await cluster.Admin.Acls.ClusterOperationsAsync(cluster.Cancellation)).Contains(operation);

    /// <summary>Returns all connectors, by name.</summary>
    /// <exception cref="PageException">There is no worker, it fails, or the visitor may not see connectors.</exception>
    public static Task<ConnectorStatus[]> ListAsync(PageRequest page) =>
        AskAsync(page, AclOperation.Describe, connect => connect.ListAsync(page.Cluster.Cancellation));

    /// <summary>Returns a connector for a visitor who needs an operation.</summary>
    /// <exception cref="PageException">There is no such connector or no worker, the worker fails, or the visitor lacks the operation.</exception>
    public static async Task<ConnectorStatus> FindAsync(PageRequest page, string name, AclOperation operation) =>
        await AskAsync(page, operation, connect => connect.FindAsync(name, page.Cluster.Cancellation))
        ?? throw new PageException(404, $"There is no connector '{name}'.");

    private static async Task<T> AskAsync<T>(PageRequest page, AclOperation operation, Func<ConnectApi, Task<T>> ask)
    {
        ConnectApi connect = page.Connect ?? throw new PageException(409, WhyNone);
        if (!await AllowsAsync(page.Cluster, operation))
            throw new PageException(
                403,
                $"You may not {(operation == AclOperation.Alter ? "change" : "see")} connectors: {operation} on the cluster is needed."
            );
        try
        {
            return await ask(connect);
        }
        catch (KafkaException failure)
        {
            throw new PageException(502, failure.Message);
        }
    }
}
