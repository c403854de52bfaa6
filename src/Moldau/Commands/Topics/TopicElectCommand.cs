using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Protocol;

namespace Moldau.Commands.Topics;

/// <summary><c>moldau topic elect</c>.</summary>
internal static class TopicElectCommand
{
    private static readonly Argument<string?> Name = new("NAME")
    {
        Description = "The topic. Default: all topics.",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private static readonly Option<int[]> Partitions = new("--partition", "-p")
    {
        Description = "Only this partition; repeatable.",
        HelpName = "N",
        DefaultValueFactory = static _ => [],
    };
    private static readonly Option<bool> Unclean = new("--unclean")
    {
        Description = "Unclean leader election: for offline partitions, elect any live replica, even one out of sync. Records may be lost.",
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("elect", "Elect the preferred leader (the first replica) of partitions.") { Name, Partitions, Unclean },
                RunAsync
            )
            .WithExamples("moldau topic elect", "moldau topic elect lines --partition 0");

    private static async Task<int> RunAsync(Session session)
    {
        int[] numbers = session.Parsed.GetValue(Partitions)!;
        string? topic = session.Parsed.GetValue(Name);
        if (topic is null && numbers.Length > 0)
            throw new UsageException("--partition needs a topic");
        IReadOnlyCollection<TopicPartition>? partitions =
            topic is null ? null
            : numbers.Length > 0 ? [.. numbers.Select(number => new TopicPartition(topic, number))]
            : await PartitionArguments.ResolveAsync(session, [topic]);
        var report = new ResultReport(session.Json, "elected");
        ElectionType type = session.Parsed.GetValue(Unclean) ? ElectionType.Unclean : ElectionType.Preferred;
        foreach (PartitionResult result in await session.Admin.Replicas.ElectLeadersAsync(type, partitions, session.Cancellation))
        {
            if (result.Error == ErrorCode.ElectionNotNeeded)
                report.AddUnchanged($"{result.Partition}", "has that leader");
            else
                report.Add($"{result.Partition}", result.Error, result.Message);
        }

        return report.Complete();
    }
}
