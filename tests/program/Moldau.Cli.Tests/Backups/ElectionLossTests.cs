using Moldau.Commands.Topics;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Cli.Tests.Backups;

/// <summary>Tests what <c>moldau topic elect --unclean</c> says of the reports of brokers.</summary>
public sealed class ElectionLossTests
{
    private static readonly TopicPartition Lines = new("lines", 0);

    [Theory]
    [InlineData(
        0,
        "any records from offset 60 on are lost: it is empty, and gets the offsets 10 to 59 from the backup, which has everything up to 1970-01-01T00:00:01.000Z."
    )]
    [InlineData(25, "the records from offset 25 on are lost, and only restore points keep those up to offset 59.")]
    [InlineData(70, "any records from offset 70 on are lost.")]
    public void The_loss_begins_at_the_end_of_the_replica_or_for_an_empty_one_at_that_of_the_backup(long endOffset, string loss)
    {
        var reports = new SortedDictionary<int, RefillReport?>
        {
            [1] = null,
            [2] = ReportOf(new SavedReplica(Lines.Topic, Lines.Partition, endOffset, 0, 40, 500)),
            [3] = ReportOf(new SavedReplica(Lines.Topic, Lines.Partition, endOffset, 10, 60, 1000)),
        };

        Assert.Equal($"If broker 2 or 3 leads, {loss}", ElectionLoss.Of(reports)[Lines]);
    }

    private static RefillReport ReportOf(SavedReplica replica) => new([], [replica], HasTopic: false);
}
