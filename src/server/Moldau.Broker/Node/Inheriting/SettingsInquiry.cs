using System.Text.Json;
using Moldau.Broker.Configuration;
using Moldau.Broker.Peers;
using Moldau.Client;
using Moldau.Insight;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Node.Inheriting;

/// <summary>
/// Asks other brokers for the cluster-wide settings that the configuration of this one leaves open. Their registrations tell which they
/// have, so that a broker that lacks none sends no request.
/// </summary>
internal sealed class SettingsInquiry(NodeContext node)
{
    private const int AskedMax = 3;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private string failure = "no broker that has them is running";

    /// <summary>Returns the settings, each group from the broker with the lowest id that has it and answers.</summary>
    public async Task<Dictionary<string, string>> RunAsync(CancellationToken cancellation)
    {
        Dictionary<string, string> found = new(StringComparer.Ordinal);
        List<SettingGroup> wanted =
        [
            .. node.Options.SettingGroups.Where(group => group.IsOpen(node.Options.Values) && Users(node.Metadata.Image, [group]).Any()),
        ];
        if (wanted.Count == 0)
            return found;
        // All nodes may be starting together.
        SettingGroup[] all = [.. wanted];
        await node
            .Metadata.HoldsWithinAsync(image => Users(image, all).Any(static each => each.IsActive), Patience, node.Scheduler)
            .WaitAsync(cancellation);
        HashSet<int> asked = [];
        while (
            asked.Count < AskedMax
            && Users(node.Metadata.Image, wanted).FirstOrDefault(each => each.IsActive && !asked.Contains(each.Id)) is { } broker
        )
        {
            asked.Add(broker.Id);
            if (await AskAsync(broker.Id, cancellation) is { } told)
                Take(told.Inheritable, wanted, found);
        }

        if (wanted.Count > 0)
            node.Logger.SettingsNotLearned(node.Options.NodeId, string.Join(", ", wanted.Select(static each => each.Name)), failure);
        return found;
    }

    private static void Take(IReadOnlyDictionary<string, string> told, List<SettingGroup> wanted, Dictionary<string, string> found)
    {
        foreach (SettingGroup group in wanted.FindAll(group => told.ContainsKey(group.Switch.Name)))
        {
            wanted.Remove(group);
            foreach (string key in group.Keys.Where(told.ContainsKey))
                found[key] = told[key];
            if (group.Secret is { } secret && told.ContainsKey(secret.Name))
                found[secret.Name] = SettingsReport.Present;
        }
    }

    private IEnumerable<BrokerRegistration> Users(MetadataImage image, IReadOnlyList<SettingGroup> groups) =>
        image
            .Cluster.Brokers.Values.Where(broker =>
                broker.Id != node.Options.NodeId && groups.Any(group => broker.SupportedFeatures.ContainsKey(group.Feature))
            )
            .OrderBy(static broker => broker.Id);

    private async Task<SettingsReport?> AskAsync(int broker, CancellationToken cancellation)
    {
        BrokerChannel channel = node.Channel("settings");
        try
        {
            Task<(SettingsReport?, string)> answer = SendAsync(channel, broker);
            (SettingsReport? report, string reason) = await answer.EndsWithinAsync(Patience, node.Scheduler).WaitAsync(cancellation)
                ? await answer
                : (null, $"no answer within {Patience.TotalSeconds} s");
            if (report is null)
                failure = $"broker {broker}: {reason}";
            return report;
        }
        finally
        {
            await channel.CloseAsync();
        }
    }

    private static async Task<(SettingsReport? Report, string Failure)> SendAsync(BrokerChannel channel, int broker)
    {
        try
        {
            DescribeClusterResponse response = await channel.SendAsync((BrokerId)broker, InsightTag.Ask(InsightParts.Settings));
            return (InsightTag.ReportOf(response)?.Settings, response.ErrorMessage ?? "its answer has no settings");
        }
        catch (Exception e) when (e is KafkaException or JsonException or OperationCanceledException)
        {
            return (null, e.Message);
        }
    }
}
