using System.Text;
using Moldau.Configuration;
using Moldau.Encodings;

namespace Moldau.Metadata.Tests.Configuration;

public sealed class PropertiesTextTests
{
    [Theory]
    [InlineData("a=1", "a", "1")]
    [InlineData("a : 1", "a", "1")]
    [InlineData("a 1", "a", "1")]
    [InlineData("  a\t=\t1 ", "a", "1 ")]
    [InlineData("a", "a", "")]
    [InlineData("a==1", "a", "=1")]
    [InlineData("a\\=b=c", "a=b", "c")]
    [InlineData("a\\ b=c", "a b", "c")]
    [InlineData("a=x\\\n   y", "a", "xy")]
    [InlineData("a=\\u00e9\\n", "a", "é\n")]
    [InlineData("a=x\\\\\nb=2", "a", "x\\")]
    [InlineData("listeners=PLAINTEXT://:9092\r\n", "listeners", "PLAINTEXT://:9092")]
    public void A_line_is_read_as_Java_reads_it(string text, string key, string value)
    {
        KeyValuePair<string, string> first = PropertiesText.Parse(text)[0];
        Assert.Equal(key, first.Key);
        Assert.Equal(value, first.Value);
    }

    [Fact]
    public void Comments_and_blank_lines_are_ignored_and_the_last_value_of_a_key_counts()
    {
        var pairs = PropertiesText.Parse("# a=0\n! a=0\n\na=1\nb=2\na=3\n");
        Assert.Equal([new("a", "3"), new("b", "2")], pairs);
    }

    [Theory]
    [InlineData('\u2028')]
    [InlineData('\u2029')]
    [InlineData('\u0085')]
    [InlineData('\f')]
    [InlineData('\v')]
    public void Only_carriage_return_and_line_feed_end_a_line(char other)
    {
        Assert.Equal([new("a", "1")], PropertiesText.Parse($"# note{other}b=2\r\na=1"));
        Assert.Equal([new("a", $"1{other}b=2"), new("c", "3")], PropertiesText.Parse($"a=1{other}b=2\rc=3"));
    }

    [Theory]
    [InlineData("utf-8", "")]
    [InlineData("utf-8", "\uFEFF")]
    [InlineData("utf-16", "\uFEFF")]
    [InlineData("utf-16BE", "\uFEFF")]
    public void UTF8_and_files_with_a_byte_order_mark_are_read_as_the_same_text(string encoding, string mark)
    {
        const string text = "broker.rack=Zürich\r\nnode.id=1\r\n";
        Assert.Equal(text, UnicodeText.Decode(Encoding.GetEncoding(encoding).GetBytes(mark + text)));
    }

    [Theory]
    [InlineData("iso-8859-1", "node.id=1\nbroker.rack=Zürich", 2)]
    [InlineData("iso-8859-1", "größe=1", 1)]
    [InlineData("iso-8859-1", "# a\nbroker.rack=a\\\n  ü", 2)]
    [InlineData("utf-16", "node.id=1", 1)]
    [InlineData("utf-16", "# only a comment\n", 2)]
    [InlineData("utf-16BE", "# a comment\nnode.id=1", 1)]
    public void A_key_or_value_in_another_encoding_is_refused_with_its_line(string encoding, string text, int line)
    {
        string decoded = UnicodeText.Decode(Encoding.GetEncoding(encoding).GetBytes(text));
        FormatException error = Assert.Throws<FormatException>(() => PropertiesText.Parse(decoded));
        Assert.Equal($"line {line}: the text is not UTF-8. Save it as UTF-8", error.Message);
    }

    [Fact]
    public void A_comment_may_be_in_any_encoding_and_an_escape_may_stand_for_any_character() =>
        Assert.Equal(
            [new("a", "\uFFFD\0")],
            PropertiesText.Parse(UnicodeText.Decode(Encoding.Latin1.GetBytes("# Zürich\na=\\ufffd\\u0000")))
        );

    [Fact]
    public void The_error_for_a_malformed_escape_names_its_line()
    {
        FormatException error = Assert.Throws<FormatException>(() => PropertiesText.Parse("a=1\nb=\\u12g4"));
        Assert.StartsWith("line 2:", error.Message, StringComparison.Ordinal);
    }
}
