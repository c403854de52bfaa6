using Moldau.Client.Admin;
using Moldau.Protocol;

namespace Moldau.KafkaTools;

/// <summary>Implements <c>kafka-metadata-quorum describe</c>.</summary>
internal static class QuorumTool
{
    public static KafkaTool Create() =>
        new(
            "Describe the KRaft quorum. To add or remove a controller, see 'moldau cluster --help'.",
            RunAsync,
            ToolCluster.Server,
            ToolCluster.Controller,
            ToolCluster.Config
        )
        {
            Commands =
            [
                new(
                    "describe",
                    "Print the state of the quorum.",
                    new("status", "Print the leader, the voters and the observers."),
                    new("replication", "Print the lag of each replica."),
                    new("human-readable", "Print ages instead of timestamps.")
                ),
            ],
        };

    private static async Task<int> RunAsync(ToolLine line)
    {
        string view = line.OneOf("status", "replication");
        line.Needs("human-readable", "replication");
        await using var cluster = new ToolCluster(line);
        await cluster.ConnectAsync("describeMetadataQuorum");
        QuorumDescription quorum = await cluster.Admin.Quorum.DescribeAsync();
        // A leader that is removing itself is an observer already.
        QuorumReplica leader = quorum.Voters.Concat(quorum.Observers).FirstOrDefault(each => each.Id == quorum.LeaderId)
            ?? throw JavaException.Of(ErrorCode.LeaderNotAvailable, "The KRaft quorum has no leader.");
        if (view == "status")
            PrintStatus((await cluster.DescribeAsync()).ClusterId, quorum, leader);
        else
            PrintReplication(quorum, leader, line.Has("human-readable"));
        return ExitCode.Success;
    }

    private static void PrintStatus(string clusterId, QuorumDescription quorum, QuorumReplica leader)
    {
        QuorumReplica slowest = quorum.Voters.MinBy(static voter => voter.LogEndOffset)!;
        long lagMs =
            slowest == leader ? 0
            : leader.LastCaughtUpTimestampMs < 0 || slowest.LastCaughtUpTimestampMs < 0 ? -1
            : leader.LastCaughtUpTimestampMs - slowest.LastCaughtUpTimestampMs;
        Console.WriteLine(
            $"""
ClusterId:              {clusterId}
LeaderId:               {quorum.LeaderId}
LeaderEpoch:            {quorum.LeaderEpoch}
HighWatermark:          {quorum.HighWatermark}
MaxFollowerLag:         {leader.LogEndOffset - slowest.LogEndOffset}
MaxFollowerLagTimeMs:   {lagMs}
CurrentVoters:          [{string.Join(", ", quorum.Voters.Select(Describe))}]
CurrentObservers:       [{string.Join(", ", quorum.Observers.Select(Describe))}]
"""
        );
    }

    private static string Describe(QuorumReplica replica) =>
        $"{{\"id\": {replica.Id}"
        + (replica.DirectoryId == Uuid.Zero ? "" : $", \"directoryId\": \"{replica.DirectoryId}\"")
        + (replica.Endpoints.Count == 0 ? "" : $", \"endpoints\": [\"{string.Join("\", \"", replica.Endpoints)}\"]")
        + "}";

    private static void PrintReplication(QuorumDescription quorum, QuorumReplica leader, bool showsAges)
    {
        long nowMs = ToolCluster.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var table = new ToolTable<QuorumReplica>([.. quorum.Voters.Prepend(leader).Union(quorum.Observers)]);
        Add("NodeId", static each => each.Id);
        Add("DirectoryId", static each => each.DirectoryId);
        Add("LogEndOffset", static each => each.LogEndOffset);
        Add("Lag", each => leader.LogEndOffset - each.LogEndOffset);
        Add("LastFetchTimestamp", each => Time(each.LastFetchTimestampMs));
        Add("LastCaughtUpTimestamp", each => Time(each.LastCaughtUpTimestampMs));
        Add("Status", each => each == leader ? "Leader"
            : quorum.Voters.Contains(each) ? "Follower"
            : "Observer");
        table.Print("\t", "\t");

        void Add(string title, Func<QuorumReplica, object?> value) => table.Growing(title, title.Length, value);
        string Time(long timestampMs) => showsAges && timestampMs >= 0 ? $"{nowMs - timestampMs} ms ago" : $"{timestampMs}";
    }
}
