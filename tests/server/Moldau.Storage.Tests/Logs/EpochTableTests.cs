using Moldau.Protocol;
using Moldau.Storage.Epochs;

namespace Moldau.Storage.Tests.Logs;

public sealed class EpochTableTests
{
    [Fact]
    public void An_epoch_that_continues_after_a_later_one_without_records_keeps_its_start()
    {
        var table = new EpochTable([]);
        table.Assign((LeaderEpoch)1, 0);
        table.Assign((LeaderEpoch)2, 32);
        table.Assign((LeaderEpoch)3, 44);

        table.Assign((LeaderEpoch)2, 44);

        Assert.Equal((LeaderEpoch)2, table.Latest);
        Assert.Equal((LeaderEpoch)2, table.EpochAt(32));
    }
}
