using Moldau.Cli.Tests.Deployment;
using Moldau.Processes;
using YamlDotNet.RepresentationModel;

namespace Moldau.Cli.Tests.Resources;

/// <summary>Tests the JSON Schema of resource files with the examples of the manual, and with mistakes.</summary>
public sealed class ResourceSchemaTests
{
    [Theory]
    [InlineData("tasks/resources.md")]
    [InlineData("deploy/mirroring.md")]
    public async Task The_example_of_the_manual_is_valid(string page) =>
        Assert.Empty(await ResourceSchema.ProblemsAsync(Assert.Single(ExamplesOf(page))));

    [Fact]
    public async Task The_examples_for_the_Helm_chart_are_valid()
    {
        YamlMappingNode[] examples = [.. ExamplesOf("deploy/kubernetes.md").Where(static each => each.Children.ContainsKey("apply"))];
        Assert.NotEmpty(examples);
        foreach (YamlMappingNode values in examples)
            Assert.Empty(await ResourceSchema.ProblemsAsync(values["apply"]["resources"]));
    }

    [Theory]
    [InlineData("topic: {}", "#/topic")]
    [InlineData("topics: {orders: {partitons: 3}}", "partitons")]
    [InlineData("topics: {orders: {partitions: 0}}", "partitions")]
    [InlineData("users: {billing: {password: hunter2}}", "password")]
    [InlineData("acls: [{principal: billing, allow: raed, resource: cluster}]", "allow")]
    [InlineData("acls: [{principal: billing, resource: cluster}]", "NotOneOf")]
    [InlineData("tables: {orders: {mode: append}}", "PropertyRequired")]
    public async Task A_mistake_is_invalid(string file, string problem) =>
        Assert.Contains(problem, Assert.Single(await ResourceSchema.ProblemsAsync(YamlFile.Parse(file)[0])), StringComparison.Ordinal);

    private static IEnumerable<YamlMappingNode> ExamplesOf(string page) =>
        File.ReadAllText(Path.Combine(RepositoryFolder.Root, "docs", page))
            .Split("```yaml\n")
            .Skip(1)
            .SelectMany(static rest => YamlFile.Parse(rest.Split("```")[0]))
            .Cast<YamlMappingNode>();
}
