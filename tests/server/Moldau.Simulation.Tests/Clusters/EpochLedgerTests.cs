namespace Moldau.Simulation.Tests.Clusters;

public sealed class EpochLedgerTests
{
    private readonly EpochLedger ledger = new("a log");

    [Fact]
    public void Two_leaders_in_an_epoch_are_found()
    {
        ledger.Seen(new(Node: 1, Boot: 1, Leader: 1, Epoch: 3, HighWatermark: 0, LeaderEnd: 0));
        Finds("epoch 3 has two leaders, 1 and 2", new(Node: 2, Boot: 1, Leader: 2, Epoch: 3, HighWatermark: 0, LeaderEnd: 0));
    }

    [Fact]
    public void A_high_watermark_that_goes_back_within_an_epoch_is_found()
    {
        ledger.Seen(new(Node: 1, Boot: 1, Leader: 1, Epoch: 3, HighWatermark: 7, LeaderEnd: 9));
        Finds("goes back from 7 to 6", new(Node: 1, Boot: 1, Leader: 1, Epoch: 3, HighWatermark: 6, LeaderEnd: 9));
    }

    [Fact]
    public void A_restart_may_show_an_earlier_high_watermark()
    {
        ledger.Seen(new(Node: 1, Boot: 1, Leader: 1, Epoch: 3, HighWatermark: 7, LeaderEnd: 9));
        ledger.Seen(new(Node: 1, Boot: 2, Leader: 1, Epoch: 3, HighWatermark: 0, LeaderEnd: 9));
    }

    [Fact]
    public void An_epoch_that_goes_back_is_found()
    {
        ledger.Seen(new(Node: 1, Boot: 1, Leader: 2, Epoch: 3, HighWatermark: 0, LeaderEnd: null));
        Finds("goes back from epoch 3 to 2", new(Node: 1, Boot: 1, Leader: 1, Epoch: 2, HighWatermark: 0, LeaderEnd: null));
    }

    [Fact]
    public void A_leader_without_everything_committed_is_found()
    {
        ledger.Seen(new(Node: 1, Boot: 1, Leader: 1, Epoch: 3, HighWatermark: 7, LeaderEnd: 9));
        Finds("ends at 6", new(Node: 2, Boot: 1, Leader: 2, Epoch: 4, HighWatermark: 0, LeaderEnd: 6));
    }

    [Fact]
    public void A_leader_of_an_earlier_epoch_may_lack_what_was_committed_later()
    {
        ledger.Seen(new(Node: 2, Boot: 1, Leader: 2, Epoch: 4, HighWatermark: 7, LeaderEnd: 9));
        ledger.Seen(new(Node: 1, Boot: 1, Leader: 1, Epoch: 3, HighWatermark: 5, LeaderEnd: 6));
    }

    private void Finds(string what, ReplicaView view) =>
        Assert.Contains(what, Assert.Throws<BrokenPromiseException>(() => ledger.Seen(view)).Message, StringComparison.Ordinal);
}
