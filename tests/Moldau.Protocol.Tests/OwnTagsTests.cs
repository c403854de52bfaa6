using Moldau.Protocol.Messages;

namespace Moldau.Protocol.Tests;

public sealed class OwnTagsTests
{
    [Fact]
    public void No_message_has_two_fields_with_one_number()
    {
        Type[] messages = typeof(OwnTags).GetNestedTypes();
        Assert.NotEmpty(messages);
        Assert.All(messages, static message =>
            Assert.Distinct(message.GetFields().Select(static field => (OwnField)field.GetValue(null)!))
        );
    }

    [Fact]
    public void The_hint_for_an_election_is_read_back_unless_it_is_cut_off()
    {
        (TopicPartition, int)[] shorter = [(new("a", 0), 1), (new("b", 7), 2)];
        UnknownTag whole = ElectionHint.Write(shorter);
        Assert.Equal(shorter, ElectionHint.Read(new() { UnknownTags = [whole] })!);
        Assert.Null(ElectionHint.Read(new() { UnknownTags = [new(whole.Tag, whole.Data[..^1])] }));
        Assert.Empty(ElectionHint.Read(new())!);
    }

    [Fact]
    public void A_field_is_found_among_others()
    {
        OwnField own = OwnTags.DescribeCluster.Refill;
        Assert.Equal([2], own.In([new UnknownTag(7, [1]), own.With([2])]));
        Assert.Null(own.In([new UnknownTag(7, [1])]));
        Assert.Null(own.In(null));
    }
}
