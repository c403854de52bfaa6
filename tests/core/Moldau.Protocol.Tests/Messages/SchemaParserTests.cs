using Moldau.Protocol.Messages;

namespace Moldau.Protocol.Tests.Messages;

public sealed class SchemaParserTests
{
    private const string Head = "data Thing  versions 0-3  flexible 2+\n";

    [Theory]
    [InlineData("api x Fetch  versions 0", 1, "'x' is not a key")]
    [InlineData("api 1 Fetch  versions 0\nresponse", 2, "'request' expected")]
    [InlineData("api 1 Fetch  versions 0\nrequest", 1, "'response' expected")]
    [InlineData("thing 1 Thing  versions 0", 1, "unknown message type 'thing'")]
    [InlineData("data Thing  versions 3-1", 1, "'3-1' is not a version range")]
    [InlineData("data Thing  version 3", 1, "'versions' expected")]
    [InlineData("data Thing  versions 0  colour red", 1, "unexpected 'colour'")]
    [InlineData(Head + "  A", 2, "the field's type expected")]
    [InlineData(Head + "  A  int32  red", 2, "unknown flag 'red'")]
    [InlineData(Head + "  A  int32  tag x", 2, "'x' is not a tag")]
    [InlineData(Head + "  A  int32  -", 2, "'-' as versions requires a tag")]
    [InlineData(Head + "  A  int32?", 2, "int32 cannot be null")]
    [InlineData(Head + "  A  string = null", 2, "null by default but not nullable")]
    [InlineData(Head + "  A  []bool", 2, "arrays of bool")]
    [InlineData(Head + "  A  []B", 2, "unknown type B")]
    [InlineData(Head + "  A  int32\n    B  int32", 2, "int32 has no fields")]
    [InlineData(Head + "  A  int32\n  A  int32", 3, "duplicate field A")]
    [InlineData(Head + "  A  []B\n     C  int32", 3, "indentation of 5 instead of 4")]
    [InlineData(Head + "  A  []B\n    C  int32\nstruct B\n  D  int32", 2, "duplicate struct B")]
    [InlineData(Head + "  A  flag  private 7  # a", 2, "'7' is not a private tag")]
    [InlineData(Head + "  A  flag  private 0x4D4E  # a", 2, "'0x4D4E' is not a private tag")]
    [InlineData(Head + "  A  flag  private 0x4D4F", 2, "A needs a comment")]
    [InlineData(Head + "  A  flag  private 0x4D4F  # a\n  B  raw  private 0x4D4F  # b", 3, "duplicate tag 0x4D4F")]
    [InlineData("data Thing  versions 0\n  A  flag  private 0x4D4F  # a", 2, "Thing has no tagged fields")]
    [InlineData("payload Thing  # a\n  A  int32  3+  # a", 2, "unexpected '3+'")]
    [InlineData("  A  int32", 1, "a message definition must not be indented")]
    public void Syntax_errors_are_reported_with_their_line(string text, int line, string reason)
    {
        SchemaException refusal = Assert.Throws<SchemaException>(() => SchemaParser.Parse("rpc", text));
        Assert.Equal(line, refusal.Line);
        Assert.Contains(reason, refusal.Message);
    }

    [Fact]
    public void A_field_line_sets_all_properties_of_the_field()
    {
        const string Text = Head + "  A  string?1+  = null  0-2  tag 4 2+  ignorable  key  as topicName  # what it is";
        FieldSchema field = Assert.Single(Assert.Single(SchemaParser.Parse("rpc", Text)).Fields);
        Assert.Equal(
            ("A", "a", "string", "0-2", "1+", "2+"),
            (field.Name, field.JsonName, field.Type, field.VersionsText, field.NullableText, field.TaggedText)
        );
        Assert.Equal(
            (4, true, true, "topicName", "null", true),
            (field.Tag!.Value, field.Ignorable!.Value, field.IsMapKey, field.EntityType!, field.Default!, field.IsInterned)
        );
        Assert.Equal("what it is", field.Comment);
    }

    [Fact]
    public void A_struct_with_the_name_of_a_field_or_message_gets_a_suffix()
    {
        const string Text = Head + "  Leader  Leader\n    Id  int32\n  Items  []Thing\n    Id  int32\n  Plain  []Other\n    Id  int32";
        MessageSchema schema = Assert.Single(SchemaParser.Parse("rpc", Text));
        Assert.Equal(["LeaderEntry", "ThingEntry", "Other"], schema.Structs.Select(each => each.ClassName));
    }

    [Fact]
    public void The_stored_text_of_a_schema_parses_to_the_same_schema()
    {
        foreach (MessageSchema schema in MessageCatalog.All)
            Assert.Equal(schema.Text, Assert.Single(SchemaParser.Parse(schema.Kind, schema.Text)).Text);
    }
}
