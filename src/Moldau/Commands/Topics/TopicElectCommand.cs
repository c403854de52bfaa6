using System.CommandLine;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations;
using Moldau.Operations.Clusters;
using Moldau.Operations.Permissions;
using Moldau.Output;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Commands.Topics;

/// <summary><c>moldau topic elect</c>.</summary>
internal static class TopicElectCommand
{
    private static readonly Argument<string?> Name = new("NAME")
    {
        Description = "The topic. Default: all topics.",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private static readonly Option<bool> Unclean = new("--unclean")
    {
        Description =
            "Unclean leader election: for offline partitions, elect the longest live replica, even out of sync. Records may be lost.",
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("elect", "Elect the preferred leader (the first replica) of partitions.")
                {
                    Name,
                    PartitionArguments.Numbers,
                    Unclean,
                    DryRun.Option,
                },
                RunAsync
            )
            .WithExamples("moldau topic elect", "moldau topic elect lines --partition 0", "moldau topic elect --unclean --dry-run");

    private static async Task<int> RunAsync(Session session)
    {
        int[] numbers = session.Parsed.GetValue(PartitionArguments.Numbers)!;
        string? topic = session.Parsed.GetValue(Name);
        if (topic is null && numbers.Length > 0)
            throw new UsageException("--partition needs a topic");
        bool isUnclean = session.Parsed.GetValue(Unclean);
        if (DryRun.IsRequested(session) && !isUnclean)
            throw new UsageException("--dry-run needs --unclean: other elections lose nothing");
        if (isUnclean && numbers.Length > (DryRun.IsRequested(session) ? 0 : 1))
            await ThrowIfMissingAsync(session, topic!, numbers);
        IReadOnlyCollection<TopicPartition>? partitions =
            topic is null ? null
            : numbers.Length > 0 && !DryRun.IsRequested(session) ? [.. numbers.Select(number => new TopicPartition(topic, number))]
            : await PartitionArguments.ResolveAsync(session, [numbers.Length > 0 ? $"{topic}:{string.Join(',', numbers)}" : topic]);
        SortedDictionary<int, RefillReport?> reports = isUnclean ? await RefillReports.ReadAsync(session, Uuid.Zero) : [];
        Dictionary<TopicPartition, string> losses = ElectionLoss.Of(reports);
        ILookup<TopicPartition, long> savedEnds = reports
            .Values.SelectMany(static each => each?.Leaderless ?? [])
            .ToLookup(static each => new TopicPartition(each.Topic, each.Partition), static each => each.SavedTo);
        if (isUnclean && topic is null && !DryRun.IsRequested(session))
            await WarnOfHiddenTopicsAsync(session);
        var report = new ResultReport(session.Json, DryRun.Verb(session, "elected", "elect"));
        ElectionType type = isUnclean ? ElectionType.Unclean : ElectionType.Preferred;
        IEnumerable<PartitionResult> results = DryRun.IsRequested(session)
            ? await FindOfflineAsync(session, partitions)
            : await session.Admin.Replicas.ElectAsync(type, partitions, savedEnds, session.Cancellation);
        foreach (PartitionResult result in results)
        {
            string? loss =
                result.Error == ErrorCode.None && $"{losses.GetValueOrDefault(result.Partition)} {result.Message}".Trim() is [_, ..] text
                    ? text
                    : null;
            if (result.Error == ErrorCode.ElectionNotNeeded)
                report.AddUnchanged($"{result.Partition}", "has that leader");
            else
                report.Add($"{result.Partition}", result.Error, loss ?? result.Message);
            if (loss is not null && !session.Json)
                Console.Error.WriteLine(Terminal.Printable($"{result.Partition}: {loss}"));
        }

        return report.Complete();
    }

    // The controller would give up the records of the other partitions, and only then report the mistyped one.
    private static async Task ThrowIfMissingAsync(Session session, string name, int[] numbers)
    {
        TopicMetadata topic = (await session.Admin.Topics.DescribeAsync([name], session.Cancellation))[0];
        if (topic.Error == ErrorCode.None && Array.FindAll(numbers, number => topic.Partition(number) is null) is [var missing, ..])
            throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"nothing was changed: topic '{name}' has no partition {missing}");
    }

    private static async Task WarnOfHiddenTopicsAsync(Session session)
    {
        try
        {
            await Visibility.RequireTopicsAsync(session);
        }
        catch (KafkaException e)
        {
            Console.Error.WriteLine(Terminal.Printable($"A replica that is not the longest may be elected: {e.Message}"));
        }
    }

    private static async Task<IEnumerable<PartitionResult>> FindOfflineAsync(Session session, IReadOnlyCollection<TopicPartition>? named)
    {
        if (named is null)
            await Visibility.RequireTopicsAsync(session);
        HashSet<TopicPartition>? wanted = named?.ToHashSet();
        return from each in DescribedTopic.PartitionsOf(await session.Admin.Topics.ListAsync(session.Cancellation))
            where each.State.LeaderId < 0 && wanted?.Contains(each.Id) != false
            select new PartitionResult(each.Id, ErrorCode.None, null);
    }
}
