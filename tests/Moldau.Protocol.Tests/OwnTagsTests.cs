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
    public void A_field_is_found_among_others()
    {
        OwnField own = OwnTags.DescribeCluster.Refill;
        Assert.Equal([2], own.In([new UnknownTag(7, [1]), own.With([2])]));
        Assert.Null(own.In([new UnknownTag(7, [1])]));
        Assert.Null(own.In(null));
    }
}
