using Moldau.Broker.Quorum;
using Moldau.Raft;

namespace Moldau.Broker.Tests.Quorum;

public sealed class BatchAccumulatorTests
{
    [Fact]
    public void Control_records_of_a_lost_leadership_do_not_occupy_offsets_of_the_next_one()
    {
        var accumulator = new BatchAccumulator(static () => 0, static () => { });
        accumulator.Open(1, endOffset: 100, controlRecords: 1);
        accumulator.AppendControl(1, [new KRaftVersionChange(1)]);
        accumulator.Close(2);
        accumulator.Open(3, endOffset: 50, controlRecords: 1);
        PreparedAppend prepared = accumulator.Prepare(3, [RaftNodeTests.Topic("a")], isAtomic: true);
        accumulator.Append(prepared);
        Assert.Equal(51, prepared.LastOffset);
    }
}
