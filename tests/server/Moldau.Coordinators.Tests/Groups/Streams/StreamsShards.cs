using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Groups.Streams;

/// <summary>Creates shards for the application of <see cref="StreamsClient"/>, and names the statuses in their responses.</summary>
internal static class StreamsShards
{
    public const int StaleTopology = 0,
        MissingSourceTopics = 1,
        MissingInternalTopics = 3,
        Shutdown = 4,
        AssignmentDelayed = 5,
        MissingClientTags = 6;

    /// <summary>Returns a shard whose cluster has the topics for four tasks. By default the first assignment waits for no other member.</summary>
    public static ShardDriver NewShard(StreamsGroupSettings? settings = null, int maxSize = int.MaxValue)
    {
        StreamsGroupSettings used = settings ?? new StreamsGroupSettings { InitialRebalanceDelayMs = 0 };
        var streams = new StreamsGroupConfig { Of = _ => used, MaxSize = maxSize };
        var driver = new ShardDriver(new GroupConfig { Streams = streams });
        driver.Cluster.SetTopic("in", 4);
        driver.Cluster.SetTopic("app-count-changelog", 4);
        return driver;
    }

    /// <summary>Returns id, type and state of the only streams group.</summary>
    public static string Listed(ShardDriver driver)
    {
        ReplyToken token = driver.Ask((shard, now, token) => shard.ListGroups(now, [], ["streams"], token));
        ListGroupsResponse.ListedGroup listed = Assert.Single(driver.Answer<ShardListing>(token).Groups);
        return $"{listed.GroupId}:{listed.GroupType}:{listed.GroupState}";
    }
}
