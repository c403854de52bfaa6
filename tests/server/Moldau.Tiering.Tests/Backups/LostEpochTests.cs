using Moldau.Tiering.Backups;

namespace Moldau.Tiering.Tests.Backups;

/// <summary>Tests which copies in the object store may replace damaged records whose leader epochs are lost with them.</summary>
public sealed class LostEpochTests
{
    /// <summary>The log has epoch 1, and from offset 80 on epoch 5. It is damaged from offset 50 on.</summary>
    [Theory]
    [InlineData(1, 3, 80)]
    [InlineData(1, 1, 0)]
    [InlineData(0, 3, 0)]
    public void A_copy_counts_only_with_later_epochs_that_follow_the_intact_records(int before, int within, long end) =>
        Assert.Equal(end, SavePlan.EndOfLaterEpochs([new(before, 0), new(within, 50)], [new(1, 0), new(5, 80)], intactEnd: 50, offset: 50));

    [Fact]
    public void A_copy_from_before_an_unclean_election_does_not_replace_the_first_records_after_it() =>
        Assert.Equal(0, SavePlan.EndOfLaterEpochs([new(0, 0)], [new(0, 0), new(1, 50)], intactEnd: 50, offset: 50));
}
