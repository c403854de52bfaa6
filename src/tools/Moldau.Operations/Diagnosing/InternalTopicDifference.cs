using System.Globalization;
using Moldau.Metadata;
using Moldau.Operations.Diagnosing.Rules;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Diagnosing;

/// <summary>Represents an internal topic as it is.</summary>
/// <param name="Name">The name.</param>
/// <param name="Replicas">The replicas of each partition.</param>
/// <param name="ValueOf">Returns a config of the topic; null if it is not known.</param>
internal sealed record InternalTopicState(string Name, IReadOnlyList<int>[] Replicas, Func<string, string?> ValueOf);

/// <summary>Represents a value of a broker that applies only when an internal topic is created, and that the topic does not have.</summary>
/// <param name="Given">The key and its value.</param>
/// <param name="InForce">What the topic has, as a phrase.</param>
/// <param name="Remedy">What ends the difference.</param>
internal sealed record InternalTopicDifference(string Given, string InForce, Remedy Remedy)
{
    private static readonly Dictionary<string, string> Prefixes = new()
    {
        [TopicNames.ConsumerOffsets] = "offsets.topic",
        [TopicNames.TransactionState] = "transaction.state.log",
        [TopicNames.ShareGroupState] = "share.coordinator.state.topic",
    };

    /// <summary>Returns the differences of a topic, in the order in which to end them; none for other topics than internal ones.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="given">Returns the value with which a broker was started; null for a default.</param>
    /// <param name="brokers">The ids of all brokers.</param>
    public static IEnumerable<InternalTopicDifference> Of(InternalTopicState topic, Func<string, string?> given, int[] brokers)
    {
        if (!Prefixes.TryGetValue(topic.Name, out string? prefix) || topic.Replicas.MinBy(static each => each.Count) is not { } fewest)
            yield break;
        long? Given(string suffix) => NumberOf(given($"{prefix}.{suffix}"));
        InternalTopicDifference Difference(string suffix, string inForce, Remedy remedy) =>
            new($"{prefix}.{suffix}={Given(suffix)}", $"{topic.Name} has {inForce}", remedy);

        // A topic has more replicas during a move, or because an operator wants them. No command gives it more than there are brokers.
        if (Given("replication.factor") is long factor && factor > fewest.Count && factor <= brokers.Length)
            yield return Difference(
                "replication.factor",
                $"the replication factor {fewest.Count}",
                new Remedy("Add replicas.", Proposals.Factor(topic.Name, factor))
            );
        foreach (
            (string suffix, string key) in ((string, string)[])[("min.isr", "min.insync.replicas"), ("segment.bytes", "segment.bytes")]
        )
        {
            if (Given(suffix) is not { } wanted || NumberOf(topic.ValueOf(key)) is not { } stored || wanted == stored)
                continue;
            if (suffix != "min.isr" || (wanted <= brokers.Length && (wanted > 1 || stored > fewest.Count)))
                yield return Difference(
                    suffix,
                    $"{key}={stored}",
                    new Remedy("Change the topic.", ShellCommand.Of("topic alter", topic.Name).With("--config", $"{key}={wanted}"))
                );
        }

        // The opposite case may be worse, and AgreementRules reports it.
        if (Given("num.partitions") > topic.Replicas.Length)
            yield return Difference(
                "num.partitions",
                Numbers.Count(topic.Replicas.Length, "partition"),
                new Remedy($"Set the key to {topic.Replicas.Length}: added partitions would separate coordinators from their state.")
            );
    }

    private static long? NumberOf(string? text) => long.TryParse(text, CultureInfo.InvariantCulture, out long number) ? number : null;
}
