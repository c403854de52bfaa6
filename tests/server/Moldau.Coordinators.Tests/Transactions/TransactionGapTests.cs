using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Transactions;

/// <summary>Tests a coordinator whose latest records were given up. In them, other producers have replaced the first one.</summary>
public sealed class TransactionGapTests
{
    private const long Id = 100;

    private static readonly TopicPartition Partition = new("t", 0);

    /// <summary>The records are those of the initialization, the open transaction, its decision and its completion.</summary>
    public static MatrixTheoryData<short, int, bool> Cases => new([0, 2], [1, 2, 3, 4], [false, true]);

    [Theory]
    [MemberData(nameof(Cases))]
    public void No_producer_from_before_a_gap_goes_on_and_the_next_one_has_a_new_id(short version, int kept, bool timesOut)
    {
        TransactionDriver driver = GiveUpAfter(version, kept);
        if (timesOut)
            driver.Advance(120_000);

        for (int load = 0; load < 2; load++, driver.Reload())
        {
            foreach (short epoch in (short[])[0, 1, 2, 3, short.MaxValue - 1])
            {
                Assert.Contains(
                    driver.Add("a", Id, epoch, Partition),
                    new[] { ErrorCode.ProducerFenced, ErrorCode.InvalidProducerIdMapping }
                );
                Assert.NotEqual(0, driver.End("a", Id, epoch, committed: true).ErrorCode);
                Assert.NotEqual(0, driver.Init("a", Id, epoch).ErrorCode);
            }
        }

        InitProducerIdResponse next = driver.Init("a");
        Assert.Equal(0, next.ErrorCode);
        Assert.NotEqual(Id, next.ProducerId);
        driver.Reload();
        Assert.Equal(ErrorCode.None, driver.Add("a", next, Partition));
        Assert.Equal(0, driver.End("a", next.ProducerId, next.ProducerEpoch, committed: true).ErrorCode);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(2, 1)]
    public void The_markers_of_a_decision_before_a_gap_keep_their_epoch(short version, short epoch)
    {
        var marker = Assert.Single(GiveUpAfter(version, kept: 3).Markers).End;

        Assert.Equal((true, epoch), (marker.IsCommitted, marker.Epoch));
    }

    private static TransactionDriver GiveUpAfter(short version, int kept)
    {
        var driver = new TransactionDriver(version);
        driver.Add("a", driver.Init("a"), Partition);
        driver.End("a", Id, 0, committed: true);
        driver.Init("a");
        driver.Init("a");
        driver.Markers.Clear();
        driver.GiveUpFrom(kept);
        return driver;
    }
}
