using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Metadata.Configuration;
using Moldau.Operations.Clusters;
using Moldau.Operations.Permissions;
using Moldau.Output;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Commands.Clusters;

/// <summary><c>moldau cluster unregister</c>.</summary>
internal static class ClusterUnregisterCommand
{
    private static readonly Argument<int> Node = new("ID") { Description = "The node id." };
    private static readonly Option<bool> Controller = new("--controller") { Description = "The node is a controller, not a broker." };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("unregister", "Unregister a decommissioned node, and delete its ACLs if 'security init --add' added it.")
                {
                    Node,
                    Controller,
                    DryRun.Option,
                },
                RunAsync
            )
            .WithExamples("moldau cluster unregister 3");

    private static async Task<int> RunAsync(Session session)
    {
        int id = session.Parsed.GetValue(Node);
        bool isController = session.Parsed.GetValue(Controller);
        UserRemnants? permissions = isController ? null : await FindPermissionsAsync(session, id);
        if (DryRun.IsRequested(session))
            await WarnIfAliveAsync(session, id, isController);
        else if (isController)
            await session.Admin.Cluster.UnregisterControllerAsync(id, session.Cancellation);
        else
            await session.Admin.Cluster.UnregisterBrokerAsync(id, session.Cancellation);
        var report = new ResultReport(session.Json, DryRun.Verb(session, "unregistered", "unregister"));
        report.Add($"{(isController ? "controller" : "broker")} {id}", ErrorCode.None, null);
        if (permissions is not null)
            await permissions.DeleteAsync(session, DryRun.IsRequested(session), entry =>
                report.AddDone(DryRun.Verb(session, "deleted", "delete"), entry)
            );
        return report.Complete();
    }

    // The cluster does not record the user of a node. Only where 'security init' has issued the certificates does its id tell the name.
    private static async Task<UserRemnants?> FindPermissionsAsync(Session session, int id)
    {
        string user = $"CN=node{id}";
        UserRemnants found = await UserRemnants.FindAsync(session, user);
        AclEntry[] allowed = [.. found.Permissions.Where(static entry => entry.Permission == AclPermission.Allow)];
        if (allowed.Length == 0)
            return null;
        if (
            await BrokerSettings.ReadAnyAsync(session) is { } other
            && other.ValueOf(SslKeys.SslKeystoreLocation.Name)?.EndsWith($"/node{other.Broker}/node.pem", StringComparison.Ordinal) == true
        )
            return new UserRemnants(user, allowed, []);
        Terminal.Warning($"the ACLs of {user} stay. If that was the user of this node: moldau acl delete --user {user}");
        return null;
    }

    private static async Task WarnIfAliveAsync(Session session, int id, bool isController)
    {
        bool isAlive =
            !isController && (await session.Admin.Cluster.DescribeAsync(session.Cancellation)).Brokers.Any(broker => broker.Id == id);
        if (isAlive)
            Terminal.Warning($"broker {id} is running: it cannot serve its partitions until it is restarted");
    }
}
