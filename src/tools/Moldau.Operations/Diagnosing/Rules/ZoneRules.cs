using Moldau.Client.Clusters;
using Moldau.Insight;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds consumers that read across racks although a replica is beside them. Clouds charge for the traffic between zones.</summary>
internal static class ZoneRules
{
    private const string Selector = "replica.selector.class",
        RackAware = "org.apache.kafka.common.replica.RackAwareReplicaSelector";

    private const double BytesPerSecondMin = 100 * 1024;

    public static IEnumerable<Finding> Apply(Evidence evidence)
    {
        Dictionary<int, string> racks = evidence
            .View.Cluster.Brokers.Where(static each => each.Rack is not null)
            .ToDictionary(static each => each.Id, static each => each.Rack!);
        string[] all = [.. racks.Values.Distinct()];
        if (all.Length < 2)
            return [];
        Dictionary<string, TopicMetadata> topics = evidence.View.Topics.ToDictionary(static each => each.Name);
        bool IsIn(string topic, string rack) =>
            topics.GetValueOrDefault(topic)?.Partitions.All(each => each.Isr.Any(id => racks.GetValueOrDefault(id) == rack)) == true;
        ILookup<ClientIdentity, Read> reads = (
            from report in evidence.Insight.Reports
            where racks.ContainsKey(report.Node)
            from client in report.Clients
            from topic in client.Topics
            where topic.PerSecond.BytesOut > 0
            select (client.Identity, Read: new Read(topic.Topic, racks[report.Node], topic.PerSecond.BytesOut))
        ).ToLookup(static each => each.Identity, static each => each.Read);
        return from client in evidence.Applications
            where client.Rack is not null
            let avoidable = Avoidable(client.Rack!, [.. reads[client.Identity]], all, IsIn)
            where avoidable.Sum(static each => each.BytesPerSecond) >= BytesPerSecondMin
            select FindingOf(evidence, client, avoidable, all);
    }

    // A consumer whose rack is not known is in one rack at most, which is taken to be the one from which it reads most. So one that reads
    // from a single rack is never named.
    private static Read[] Avoidable(string rack, Read[] reads, string[] racks, Func<string, string, bool> isIn)
    {
        if (racks.Contains(rack))
            return Array.FindAll(reads, each => each.Rack != rack && isIn(each.Topic, rack));
        string? busiest = reads.GroupBy(static each => each.Rack).MaxBy(static same => same.Sum(static each => each.BytesPerSecond))?.Key;
        return Array.FindAll(reads, each => each.Rack != busiest && racks.All(any => isIn(each.Topic, any)));
    }

    private static Finding FindingOf(Evidence evidence, ClientActivity client, Read[] reads, string[] racks)
    {
        bool hasRack = racks.Contains(client.Rack!);
        bool selects = evidence.BrokerConfigs.Count > 0 && evidence.BrokerConfigs.All(static each => each.ValueOf(Selector) == RackAware);
        List<Remedy> remedies = [];
        if (!hasRack)
            remedies.Add(new Remedy($"If it runs in one of the racks {Phrases.List(racks)}, set its client.rack to that name."));
        if (!selects)
            remedies.Add(new Remedy($"Set {Selector}={RackAware} on all brokers, and restart them."));
        if (remedies.Count == 0)
            remedies.Add(
                new Remedy("Use a client that follows the preferred replica (KIP-392). Share consumers always read from the leader.")
            );
        string own = client.Rack is "" ? "sets no client.rack" : $"has client.rack={client.Rack}";
        return new Finding(
            RuleNames.CrossZoneReads,
            Severity.Notice,
            Subject.Client(client.Identity.ClientId),
            $"Client {Phrases.Client(client.Identity)} {own}, and reads {(hasRack ? "" : "at least ")}"
                + $"{ByteSize.Text((long)reads.Sum(static each => each.BytesPerSecond))}/s of {Phrases.List(reads.Select(static each => each.Topic).Distinct())} "
                + $"from other racks, although {(hasRack ? "its" : "each")} rack has replicas in sync.",
            remedies
        );
    }

    private sealed record Read(string Topic, string Rack, double BytesPerSecond);
}
