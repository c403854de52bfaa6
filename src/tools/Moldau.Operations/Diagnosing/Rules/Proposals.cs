using System.Globalization;
using Moldau.Protocol;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Builds the commands that several rules propose.</summary>
internal static class Proposals
{
    public static ShellCommand Alter(string topic, string key, string value) =>
        ShellCommand.Of("topic alter", topic).With("--config", $"{key}={value}");

    public static ShellCommand Alter(string topic, string key, long value) =>
        Alter(topic, key, value.ToString(CultureInfo.InvariantCulture));

    /// <summary>Returns the command that changes the replication factor of a topic.</summary>
    public static ShellCommand Factor(string topic, long factor) =>
        ShellCommand.Of("topic alter", topic).With("--replication-factor", factor);

    /// <summary>Returns the command that moves a group in some partitions of one topic.</summary>
    public static ShellCommand Reset(string group, IReadOnlyList<TopicPartition> partitions, string position) =>
        ShellCommand
            .Of("group reset", group)
            .With(
                "--topic",
                $"{partitions[0].Topic}:{string.Join(',', partitions.Select(static each => each.Partition).Distinct().Order())}"
            )
            .With("--to", position);
}
