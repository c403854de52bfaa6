using Moldau.Protocol.Messages;

namespace Moldau.Protocol.Tests.Messages;

public sealed class PrivateTagsTests
{
    [Fact]
    public void Fields_are_kept_in_the_order_of_their_tags_among_those_of_other_releases()
    {
        List<UnknownTag> others = [new(10_000, [1]), new(0x4D60, [2])];
        var request = new BrokerHeartbeatRequest
        {
            UnknownTags = others,
            IsReadyToHandOver = false,
            IsStarting = true,
        };
        request.IsReadyToHandOver = true;
        Assert.Equal([10_000, 0x4D52, 0x4D55, 0x4D60], request.UnknownTags.Select(static each => each.Tag));
        Assert.Equal((true, 2), (request.IsReadyToHandOver, others.Count));
    }

    [Fact]
    public void Null_false_and_an_empty_list_remove_the_tag()
    {
        var request = new BrokerHeartbeatRequest
        {
            IsReadyToHandOver = false,
            IsStarting = true,
            Stalls = [default],
        };
        (request.IsReadyToHandOver, request.IsStarting, request.Stalls) = (null, false, []);
        Assert.Null(request.UnknownTags);
    }

    [Theory]
    [InlineData(19, false)]
    [InlineData(20, true)]
    [InlineData(21, true)]
    public void A_short_field_counts_as_absent_and_further_bytes_are_ignored(int bytes, bool isRead)
    {
        var request = new ApiVersionsRequest { UnknownTags = [new(ApiVersionsRequest.SenderTag, new byte[bytes])] };
        Assert.Equal((isRead, true), (request.Sender is not null, request.HasSenderTag));
    }

    [Fact]
    public void A_list_that_is_cut_off_is_not_read_in_part()
    {
        var request = new ElectLeadersRequest { ShorterReplicas = [new("a", 0, 1), new("b", 7, 2)] };
        request.UnknownTags = [new(ElectLeadersRequest.ShorterReplicasTag, request.UnknownTags![0].Data[..^1])];
        Assert.Null(request.ShorterReplicas);
        Assert.True(request.HasShorterReplicasTag);
    }
}
