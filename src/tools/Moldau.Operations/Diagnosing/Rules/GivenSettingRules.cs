using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing.Observing;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds what brokers were given at their start, or had before it, and that is not in force.</summary>
internal static class GivenSettingRules
{
    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        [.. Overridden(evidence), .. InternalTopics(evidence), .. Users(evidence), .. StoppedBackups(evidence), .. UnusedVolumes(evidence)];

    private static IEnumerable<Finding> Overridden(Evidence evidence) =>
        from broker in evidence.BrokerConfigs
        from entry in broker.Entries
        where
            entry is { Source: ConfigSource.DynamicBroker or ConfigSource.DynamicDefaultBroker, Synonyms: [var first, ..] }
            && first.Name == entry.Name
        let stored = entry.Synonyms[0]
        let given = entry.Synonyms.FirstOrDefault(static each => each.Source == ConfigSource.StaticBroker)
        where given is not null && SharedSettings.Comparable(given) != SharedSettings.Comparable(stored)
        group broker.Broker by (given, stored, Owner: entry.Source == ConfigSource.DynamicBroker ? broker.Broker : (int?)null) into same
        select Overridden(same.First(), same.Key.given, same.Key.stored, same.Key.Owner);

    // With ELR the cluster always has a value of min.insync.replicas: its first start stores that of the controller's file.
    private static Finding Overridden(int broker, ConfigSynonym given, ConfigSynonym stored, int? owner) =>
        new(
            RuleNames.SettingOverridden,
            Severity.Notice,
            Subject.Broker(broker),
            $"Broker {broker} was started with {given.Name}={given.Value}, but {stored.Name}={stored.Value} is in force, "
                + $"which is stored for {(owner is null ? "all brokers" : "it")}.",
            [
                new Remedy(
                    "If the stored value is the right one, change the file or the argument. Otherwise:",
                    owner is not null ? ShellCommand.Of("config delete", "broker", stored.Name).With("--name", broker)
                        : stored.Name == TopicKeys.MinIsr ? ShellCommand.Of("config set", "cluster", $"{given.Name}={given.Value}")
                        : ShellCommand.Of("config delete", "cluster", stored.Name)
                ),
            ]
        );

    private static IEnumerable<Finding> InternalTopics(Evidence evidence)
    {
        int[] brokers = [.. evidence.View.Cluster.Brokers.Concat(evidence.View.Cluster.Fenced).Select(static each => each.Id)];
        return from topic in evidence.View.Topics
            where topic.IsInternal
            let state = new InternalTopicState(topic.Name, [.. topic.Partitions.Select(static each => each.Replicas)], key =>
                evidence.Settings.GetValueOrDefault((topic.Name, key))
            )
            from broker in evidence.BrokerConfigs
            from difference in InternalTopicDifference.Of(
                state,
                key => broker.Entries.FirstOrDefault(entry => entry.Name == key && entry.Source == ConfigSource.StaticBroker)?.Value,
                brokers
            )
            group (broker.Broker, Topic: topic.Name, Difference: difference) by difference.Given into same
            let first = same.First()
            select new Finding(
                RuleNames.SettingOverridden,
                Severity.Notice,
                Subject.Topic(first.Topic),
                $"Broker {first.Broker} was started with {same.Key}, but {first.Difference.InForce}: the key applies only to its creation.",
                [first.Difference.Remedy]
            );
    }

    private static IEnumerable<Finding> Users(Evidence evidence) =>
        from each in evidence.EventsOf(EventCatalog.UserDiffers).DistinctBy(static each => (each.Subject, each.Text(EventField.Reason)))
        select new Finding(
            RuleNames.SettingOverridden,
            Severity.Notice,
            Subject.Broker(each.Node),
            $"Broker {each.Node} has found at its start that user {each.Subject} {each.Text(EventField.Reason)}.",
            [new Remedy($"If the variables are right, run: {each.Text(EventField.Remedy)}. The broker compares again at its next start.")]
        );

    private static IEnumerable<Finding> UnusedVolumes(Evidence evidence) =>
        from each in evidence.EventsOf(EventCatalog.VolumeUnused)
        select new Finding(
            RuleNames.VolumeUnused,
            Severity.Warning,
            Subject.Broker(each.Node),
            $"Broker {each.Node} keeps its data in {each.Text(EventField.Directory)}, which is lost with its container, and does not use "
                + $"the volume at {each.Text(EventField.File)}.",
            [new Remedy($"{each.Text(EventField.Remedy)}.")]
        );

    // A broker keeps its events until it stops, and this one holds for that long.
    private static IEnumerable<Finding> StoppedBackups(Evidence evidence) =>
        from each in evidence.EventsOf(EventCatalog.BackupStopped)
        select new Finding(
            RuleNames.BackupStopped,
            Severity.Warning,
            Subject.Broker(each.Node),
            $"Broker {each.Node} has kept a backup, but was started without its object store, and saves nothing.",
            [new Remedy($"{each.Text(EventField.Remedy)}.")]
        );
}
