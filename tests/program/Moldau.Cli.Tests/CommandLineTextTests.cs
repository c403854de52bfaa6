using System.CommandLine;
using Moldau.Commands;
using Moldau.Commands.Records;

namespace Moldau.Cli.Tests;

public sealed class CommandLineTextTests
{
    [Theory]
    [InlineData("topic list --timeout 0,5", "--timeout 0,5 must be written with a decimal point")]
    [InlineData("consume t --time-limit 1,500", "can mean 1.500 or 1500")]
    [InlineData("doctor --watch 1,2,3", "is no number")]
    public void A_number_with_a_comma_is_refused(string line, string reason)
    {
        ParseResult parsed = Parse(line.Split(' '));
        Assert.True(MoldauCommands.HasError(parsed));
        Assert.Contains(reason, CommandLineText.FindMisreadNumber(parsed), StringComparison.Ordinal);
    }

    [Fact]
    public void Only_an_existing_file_that_is_not_given_as_free_text_is_a_response_file()
    {
        string file = Path.GetTempFileName();
        try
        {
            File.WriteAllText(file, "--header from");
            Assert.Equal("@example.com", Parse("consume", "t", "--grep", "@example.com").GetValue(RecordFilter.Grep));
            Assert.Equal($"@{file}", Parse("consume", "t", "--grep", $"@{file}").GetValue(RecordFilter.Grep));
            Assert.Equal("@team", Parse("group", "reset", "@team", "--to", "end").GetValue<string>("GROUP"));
            ParseResult both = Parse("consume", "t", $"@{file}", "--grep", "@example.com");
            Assert.Equal(("from", "@example.com"), (both.GetValue(RecordFilter.Header)![0], both.GetValue(RecordFilter.Grep)));
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public void The_value_of_an_option_comes_from_a_response_file_unless_it_is_free_text()
    {
        string file = Path.GetTempFileName();
        try
        {
            File.WriteAllText(file, "billing");
            Assert.Equal("billing", Parse("consume", "t", "--group", $"@{file}").GetValue<string>("--group"));
            List<string> warnings = [];
            CommandLineText.Parse(CommandTree.Root, ["consume", "t", "--grep", $"@{file}"], warnings.Add);
            Assert.Contains("is not read", Assert.Single(warnings), StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public void The_separator_may_follow_its_option_as_in_kcat() =>
        Assert.Equal(":", Parse("produce", "-K:", "t").GetValue(ProducedInput.KeySeparator));

    [Theory]
    [InlineData("consume t -K :", null)]
    [InlineData("consume t -K : --format key-value --null-marker x", null)]
    [InlineData("consume t --json --format avro", null)]
    [InlineData("consume t -K : --format value", "--key-separator")]
    [InlineData("consume t -K : --json", "--key-separator")]
    [InlineData("consume t --json --format raw", "--format raw")]
    [InlineData("consume t --null-marker x --format json", "--null-marker")]
    [InlineData("produce t --key-schema s --key k --partitioner librdkafka", null)]
    [InlineData("produce t --key-schema s", "--key-schema")]
    [InlineData("produce t --null-marker ", "--null-marker")]
    [InlineData("produce t --partitioner librdkafka", "--partitioner")]
    [InlineData("produce t -K : -p 1 --partitioner librdkafka", "--partitioner")]
    public void An_option_without_an_effect_gets_a_warning(string line, string? option)
    {
        ParseResult parsed = Parse(line.Split(' '));
        IEnumerable<string> warnings = line[0] == 'p' ? ProduceCommand.FindIgnored(parsed) : RecordFormat.FindIgnored(parsed);
        Assert.Equal(option, warnings.SingleOrDefault()?.Split(" is ignored")[0]);
    }

    private static ParseResult Parse(params string[] words) => CommandLineText.Parse(CommandTree.Root, words, static _ => { });
}
