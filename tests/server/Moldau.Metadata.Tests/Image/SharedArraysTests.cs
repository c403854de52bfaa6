using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Tests.Image;

public sealed class SharedArraysTests
{
    [Fact]
    public void Partitions_with_the_same_replicas_share_their_arrays()
    {
        var record = new PartitionRecord
        {
            Replicas = [1, 2, 3],
            Isr = [1, 2, 3],
            Directories = [new Uuid(1, 1), new Uuid(1, 2), new Uuid(1, 3)],
        };
        PartitionRegistration[] all =
        [
            .. Enumerable
                .Range(0, 1000)
                .Select(_ => PartitionRegistration.From(record).Merge(new PartitionChangeRecord { Isr = [1, 2, 3] })),
        ];

        // ImmutableArray compares references. Other tests may take the slot now and then.
        Assert.InRange(all.SelectMany(static each => new[] { each.Replicas, each.Isr }).Distinct().Count(), 1, 500);
        Assert.InRange(all.Select(static each => each.Directories).Distinct().Count(), 1, 500);
    }

    [Fact]
    public void More_lists_than_slots_keep_their_elements()
    {
        for (int i = 0; i < 20_000; i++)
        {
            int[] replicas = [i % 150, i / 150];
            Assert.Equal(replicas, SharedArrays<int>.Of(replicas).ToArray());
        }
    }
}
