using Moldau.Connect.Configuration;
using Moldau.Connect.Transforms;

namespace Moldau.Connect.Tests;

public sealed class ConfigDefTests
{
    private static readonly ConfigDef Keys = new ConfigDef()
        .Require("table.name", ConfigType.String, "")
        .Define("batch.size", ConfigType.Int, "10", "", ConfigDef.Between(1))
        .Define("fields", ConfigType.List, null, "")
        .Choose("insert.mode", "insert", ["insert", "upsert"], "")
        .Refuse("hive.integration", "false", "Use a table.")
        .Ignore("It is not needed.", "logs.dir")
        .Open("driver.");

    [Fact]
    public void Blanks_and_letter_case_do_not_change_a_value()
    {
        ConnectConfig config = Keys.Parse(
            Settings("table.name= t ", "batch.size= 7", "fields=a , b,", "insert.mode=UPSERT ", "hive.integration=False")
        );

        Assert.Equal(("t", 7, "upsert"), (config.GetString("table.name"), config.GetInt("batch.size"), config.GetString("insert.mode")));
        Assert.Equal(["a", "b"], config.GetList("fields"));
    }

    [Fact]
    public void Validation_names_each_error_and_each_key_without_effect()
    {
        IReadOnlyList<ConfigProblem> problems = Keys.Validate(
            Settings("batch.size=0", "insert.mode=merge", "hive.integration=true", "logs.dir=/x", "batch.sise=1", "driver.x=1")
        );

        Assert.Equal(
            [
                ("table.name", false),
                ("batch.size", false),
                ("insert.mode", false),
                ("hive.integration", false),
                ("logs.dir", true),
                ("batch.sise", true),
            ],
            problems.Select(static problem => (problem.Key, problem.IsWarning))
        );
        Assert.Contains("batch.size?", problems[^1].Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("transforms.a.type", "transforms.a.type=com.acme.Missing")]
    [InlineData("transforms.a.predicate", "transforms.a.type=Filter", "transforms.a.predicate=p")]
    [InlineData("transforms.a.negate", "transforms.a.type=Filter", "transforms.a.negate=true")]
    [InlineData("transforms.a.spec", "transforms.a.type=Cast$Value", "transforms.a.spec=x:int128")]
    [InlineData("transforms.a.regex", "transforms.a.type=RegexRouter", "transforms.a.regex=(", "transforms.a.replacement=x")]
    [InlineData("transforms.a.replacement", "transforms.a.type=RegexRouter", "transforms.a.regex=(.*)", "transforms.a.replacement=$2")]
    [InlineData("transforms.a.timestamp.format", "transforms.a.type=TimestampRouter", "transforms.a.timestamp.format=yyyy-MM-ddTHH")]
    public void A_chain_is_refused_with_the_full_name_of_its_key(string key, params string[] settings) =>
        Assert.Equal(
            key,
            Assert.Throws<ConfigException>(() => TransformationChain.Create(new(), Settings(["transforms=a", .. settings]))).Key
        );

    internal static Dictionary<string, string> Settings(params string[] lines) =>
        lines.Select(static line => line.Split('=', 2)).ToDictionary(static pair => pair[0], static pair => pair[1]);
}
