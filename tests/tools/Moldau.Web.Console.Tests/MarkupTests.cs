using System.Text;
using System.Text.RegularExpressions;
using Moldau.Web.Markup;
using Moldau.Web.Pages;
using Moldau.Web.Records;
using Moldau.Web.Visitors;

namespace Moldau.Web.Tests;

/// <summary>Writes JSON and charts without a cluster.</summary>
public sealed class MarkupTests
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 31, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("""{"a":"b\":","c":[-1.5e3,true,null]}""", "name text name number word word")]
    [InlineData("""{"a" : "<cut off 12""", "name text")]
    public void JSON_is_coloured_and_keeps_its_text(string json, string kinds)
    {
        string markup = Write(html => JsonMarkup.Write(html, json));
        Assert.Equal(json, PageText.Of(markup));
        Assert.Equal(kinds, string.Join(' ', Regex.Matches(markup, "\"j-([a-z]+)\"").Select(static each => each.Groups[1].Value)));
    }

    [Theory]
    [InlineData("""{"a":{},"b":"{","c":[{"d":"]"}]}""", 3)]
    [InlineData("[]", 0)]
    [InlineData("[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[1]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]", 32)]
    public void Objects_and_arrays_with_content_can_be_folded(string json, int folds)
    {
        string markup = Write(html => JsonMarkup.WriteFoldable(html, RecordText.Indent(Encoding.UTF8.GetBytes(json)).Text));
        Assert.Equal((folds, folds), (Regex.Count(markup, "<details"), Regex.Count(markup, "</details")));
        Assert.Equal(json, PageText.Of(markup).Replace(" ", "", StringComparison.Ordinal));
    }

    [Fact]
    public void A_chart_has_axes_and_values_of_its_time_span_and_a_gap_where_samples_are_missing()
    {
        Sample[] samples = [At(-400, 90_000), At(-120, 100), At(-110, 1500), At(-10, 700)];
        string markup = Write(html => new Chart(html, Noon).WriteCounts("Rate", samples));
        Assert.Equal("Rate 700 lowest 100, highest 1,500", TextOf("<figcaption.*?</figcaption>"));
        Assert.Equal("2,000 1,000 0", TextOf("<div class=\"y\".*?</div>"));
        Assert.Equal("11:55:00 11:57:30 12:00:00", TextOf("<div class=\"x\".*?</div>"));
        Assert.Contains("d=\"M360 95h0L380 25M580 65h0\"", markup, StringComparison.Ordinal);
        Assert.Contains("<title>11:58:10: 1,500</title>", markup, StringComparison.Ordinal);

        string TextOf(string pattern) =>
            Regex.Replace(Regex.Match(markup, pattern, RegexOptions.Singleline).Value, @"(<[^>]*>|\s)+", " ").Trim();
    }

    [Fact]
    public void The_markup_of_JSON_allocates_in_proportion_to_its_size()
    {
        byte[] json = Encoding.UTF8.GetBytes($"[{string.Join(',', Enumerable.Repeat("""{"a":1}""", 7500))}]");
        long before = GC.GetAllocatedBytesForCurrentThread();

        string markup = Write(html => JsonMarkup.WriteFoldable(html, RecordText.Indent(json).Text));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 40L * markup.Length);
    }

    [Theory]
    [InlineData("shipping", "shipping")]
    [InlineData("two words", "two words")]
    [InlineData(" shipping ", "␣shipping␣")]
    [InlineData("two  words", "two ␣words")]
    [InlineData("a\tb\u00A0c\u200B", "a␉b\\u00A0c\\u200B")]
    public void A_name_shows_what_a_browser_would_hide(string name, string shown) => Assert.Equal(shown, Names.Shown(name));

    [Theory]
    [InlineData("topic 'a': INVALID_PARTITIONS (too few)", "topic 'a': invalid number of partitions (too few)")]
    [InlineData("a-0: NOT_ENOUGH_REPLICAS.", "a-0: not enough replicas.")]
    [InlineData("topic 'INVALID_CONFIG': MY_OWN_WORD", "topic 'INVALID_CONFIG': MY_OWN_WORD")]
    public void An_error_code_becomes_words(string message, string words) => Assert.Equal(words, ErrorWords.In(message));

    [Theory]
    [InlineData("Either `delete` or `a<b`.", "Either <code>delete</code> or <code>a&lt;b</code>.")]
    [InlineData("See <a href=\"#x\">this</a>.<p>Or <code>-1</code>.", "See this. Or <code>-1</code>.")]
    [InlineData("<script>", "&lt;script&gt;")]
    public void An_explanation_has_no_markup_but_code(string text, string expected)
    {
        var html = new Html();
        SettingsList.WriteExplanation(html, text);
        Assert.Equal($"<dd class=\"hint\">{expected}</dd>", Encoding.UTF8.GetString(html.Take()));
    }

    private static Sample At(int seconds, double value) => new(Noon.AddSeconds(seconds).ToUnixTimeMilliseconds(), value);

    private static string Write(Action<Html> write)
    {
        var html = new Html();
        write(html);
        return Encoding.UTF8.GetString(html.Take());
    }
}
