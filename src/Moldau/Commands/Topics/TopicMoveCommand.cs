using System.CommandLine;
using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Protocol;

namespace Moldau.Commands.Topics;

/// <summary><c>moldau topic move</c>.</summary>
internal static class TopicMoveCommand
{
    private static readonly Argument<string> Name = new("NAME") { Description = "The topic." };
    private static readonly Option<int[]> Partitions = new("--partition", "-p")
    {
        Description = "Only this partition; repeatable.",
        HelpName = "N",
        DefaultValueFactory = static _ => [],
    };
    private static readonly Option<string?> Replicas = new("--replicas", "-r")
    {
        Description = "The ids of the brokers to move to, the preferred leader first.",
        HelpName = "ID,...",
    };
    private static readonly Option<bool> Cancel = new("--cancel") { Description = "Cancel reassignments in progress." };
    private static readonly Option<bool> KeepFactor = new("--keep-factor") { Description = "Fail if the number of replicas would change." };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("move", "Reassign partitions to other brokers. 'moldau topic moves' shows the progress.")
                {
                    Name,
                    Partitions,
                    Replicas,
                    Cancel,
                    KeepFactor,
                },
                RunAsync
            )
            .WithExamples("moldau topic move lines --replicas 2,3", "moldau topic move lines --partition 0 --cancel", "moldau topic moves");

    private static async Task<int> RunAsync(Session session)
    {
        string topic = session.Parsed.GetValue(Name)!;
        bool cancels = session.Parsed.GetValue(Cancel);
        string? given = session.Parsed.GetValue(Replicas);
        if (cancels == given is not null)
            throw new UsageException("use either --replicas or --cancel");
        IReadOnlyList<int>? replicas = given is null ? null : ReadIds(given);
        int[] numbers = session.Parsed.GetValue(Partitions)!;
        IReadOnlyList<TopicPartition> partitions =
            numbers.Length > 0
                ? [.. numbers.Distinct().Select(number => new TopicPartition(topic, number))]
                : await PartitionArguments.ResolveAsync(session, [topic]);
        var report = new ResultReport(session.Json, cancels ? "stays" : "moving");
        foreach (
            PartitionResult result in await session.Admin.Replicas.ReassignAsync(
                partitions.ToDictionary(static each => each, _ => replicas),
                !session.Parsed.GetValue(KeepFactor),
                session.Cancellation
            )
        )
        {
            if (cancels && result.Error == ErrorCode.NoReassignmentInProgress)
                report.AddUnchanged($"{result.Partition}", "is not being moved");
            else
                report.Add($"{result.Partition}", result.Error, result.Message);
        }

        return report.Complete();
    }

    private static List<int> ReadIds(string text) =>
        [
            .. text.Split(',')
                .Select(static part =>
                    int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out int id)
                        ? id
                        : throw new UsageException($"--replicas: '{part}' is not a broker id")
                ),
        ];
}
