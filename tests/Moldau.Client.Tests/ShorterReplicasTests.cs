using Moldau.Client.Admin;
using Moldau.Protocol;

namespace Moldau.Client.Tests;

public sealed class ShorterReplicasTests
{
    private static readonly TopicPartition Lines = new("lines", 0);

    [Theory]
    [InlineData(0, "1 2 5")]
    [InlineData(50, "1 2 5")]
    [InlineData(51, "2 5")]
    public void The_last_epoch_counts_before_the_end_and_an_empty_replica_is_as_long_as_the_backup(long savedEnd, string expected)
    {
        (int, long)[] ends = [(-1, 0), (1, 900), (2, 50), (2, 50), (2, 49)];
        IEnumerable<(TopicPartition Partition, int Broker)> shorter = ShorterReplicas.Among(
            ends.Select(static (end, index) => new ShorterReplicas.Replica(Lines, index + 1, end)),
            new[] { savedEnd }.ToLookup(static _ => Lines)
        );
        Assert.Equal(expected, string.Join(' ', shorter.Select(static each => each.Broker)));
    }
}
