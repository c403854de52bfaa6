using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Lists the partitions that are being moved between brokers, with how much of each is copied.</summary>
internal static class ReassignmentsPage
{
    private const int PageSize = 200,
        RefreshSeconds = 5;

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        IClusterAccess cluster = page.Cluster;
        PartitionReassignment[] moves = await ListAsync(cluster);
        string[] names = [.. moves.Select(static move => move.Partition.Topic).Distinct()];
        IReadOnlyList<TopicMetadata> topics =
            names.Length == 0 ? [] : await cluster.Admin.Topics.DescribeAsync(names, cluster.Cancellation);
        HashSet<int> alive =
            [.. (await cluster.Admin.Cluster.DescribeAsync(cluster.Cancellation)).Brokers.Select(static broker => broker.Id)],
            silent = [];
        HashSet<TopicPartition> leaderless = OngoingReassignments.LeaderlessOf(topics);
        Dictionary<(int, TopicPartition), long> sizes = await ShownSizes.OfReplicasAsync(
            cluster,
            moves.SelectMany(static move => move.Replicas.Select(broker => (broker, move.Partition))),
            silent
        );
        PageFrame.Begin(html, "Reassignments", "reassignments", RefreshSeconds);
        if (MoveObstacles.Of(moves, alive, leaderless) is { } obstacles)
            html.Write($"<p class=\"warning\">{obstacles.Explain()}</p>");
        Table table = TableOf(moves, sizes, move => StateOf(move, alive, leaderless));
        new NamedList(page, PageSize).Write(html, table, moves.Length, "reassignment", "No partition is being moved.");
        if (silent.Count > 0)
            ShownSizes.WriteWhyUnknown(html, silent);
        html.Write($"<p class=\"hint\">");
        html.WriteWithCode(
            "`moldau cluster rebalance`, `moldau cluster drain`, `moldau topic move` and `moldau topic alter` begin moves. "
                + "`moldau topic move TOPIC --cancel` ends them."
        );
        html.Write($"</p>");
        PageFrame.End(html);
    }

    // On connections of its own: without a controller the request stays unanswered, and would hold up those of other pages.
    private static async Task<PartitionReassignment[]> ListAsync(IClusterAccess cluster)
    {
        Task probed = SilenceNotice.ProbeAsync(cluster);
        await using KafkaClient client = cluster.CreateClient();
        try
        {
            IReadOnlyList<PartitionReassignment> moves = await client.Admin.Replicas.ListReassignmentsAsync(cluster.Cancellation);
            return [.. moves.OrderBy(static move => move.Partition, TopicOrder.Partitions)];
        }
        catch (KafkaException e) when (!AccessErrors.IsRefusal(e.Code))
        {
            await probed;
            throw new PageException(
                503,
                $"Only the controller knows the reassignments, and no answer has come from it{FailureText.OfForwarded(e)}."
            );
        }
    }

    private static Cell StateOf(PartitionReassignment move, HashSet<int> alive, HashSet<TopicPartition> leaderless) =>
        leaderless.Contains(move.Partition) ? new Cell("waits for a leader") { Tone = Tone.Bad }
        : move.Adding.Where(broker => !alive.Contains(broker)).ToArray() is [_, ..] down
            ? new Cell($"waits for broker {string.Join(", ", down)}") { Tone = Tone.Bad }
        : new Cell("copying");

    private static Table TableOf(
        PartitionReassignment[] moves,
        Dictionary<(int, TopicPartition), long> sizes,
        Func<PartitionReassignment, Cell> stateOf
    )
    {
        var table = new Table(
            new("Topic", "topic"),
            new("Partition", "partition", true),
            new("From brokers", "from"),
            new("To brokers", "to"),
            new("State", "state"),
            new("Size", "bytes", true),
            new("Copied", "copied", true)
        );
        foreach (PartitionReassignment move in moves)
        {
            long? size = move.Replicas.Max(broker => SizeAt(broker, move));
            // The slowest new replica decides. One that has not reported counts as unknown, not as complete.
            long? copied = move.Adding.Aggregate(size, (least, broker) =>
                    least is { } known && SizeAt(broker, move) is { } own ? Math.Min(known, own) : null
                ),
                percent = size > 0 ? copied * 100 / size : null;
            table.Add(
                Cell.Topic(move.Partition.Topic),
                Cell.Id(move.Partition.Partition),
                Cell.Of(string.Join(", ", move.Replicas.Except(move.Adding))),
                Cell.Of(string.Join(", ", move.Replicas.Except(move.Removing))),
                stateOf(move),
                Cell.Bytes(size),
                new Cell(percent is null ? "–" : $"{percent} %", percent)
            );
        }

        return table;

        long? SizeAt(int broker, PartitionReassignment move) => sizes.TryGetValue((broker, move.Partition), out long bytes) ? bytes : null;
    }
}
