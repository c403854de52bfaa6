using System.Text.Json;
using System.Text.Json.Nodes;

namespace Moldau.Operations.Diagnosing;

/// <summary>Represents something that could not be examined, so that findings about it may be missing.</summary>
/// <param name="What">What it is, such as <c>the groups of broker 2</c>.</param>
/// <param name="Why">The reason.</param>
internal sealed record Gap(string What, string Why);

/// <summary>Represents the result of an examination.</summary>
/// <param name="Findings">The findings, the most urgent first, and causes before their effects.</param>
/// <param name="Gaps">What could not be examined.</param>
internal sealed record Diagnosis(IReadOnlyList<Finding> Findings, IReadOnlyList<Gap> Gaps)
{
    /// <summary>The number of findings of one rule that people get to see. More would hide those of other rules.</summary>
    private const int ShownPerRule = 5;

    /// <summary>Gets the first findings of each rule.</summary>
    public IReadOnlyList<Finding> Shown =>
        [.. Findings.Intersect(Findings.GroupBy(static each => each.Rule).SelectMany(static same => same.Take(ShownPerRule)))];

    /// <summary>Gets a sentence for each rule with findings that are not <see cref="Shown"/>.</summary>
    public IEnumerable<string> Omissions =>
        from same in Findings.Except(Shown).GroupBy(static each => each.Rule)
        select $"{same.Key}: {same.Count()} more, about {Phrases.List(same.Select(static each => each.Subject.Name).Distinct())}.";

    /// <summary>Gets whether there is no finding other than notices.</summary>
    public bool IsHealthy => Findings.All(static finding => finding.Severity == Severity.Notice);

    /// <summary>Returns the findings about one topic, group, broker, transaction or client.</summary>
    public IEnumerable<Finding> About(Subject subject) => Findings.Where(finding => finding.Subject == subject);

    /// <summary>Returns this diagnosis with an option added to each command.</summary>
    public Diagnosis WithOption(string option, string value) =>
        this with
        {
            Findings =
            [
                .. Findings.Select(finding =>
                    finding with
                    {
                        Remedies = [.. finding.Remedies.Select(remedy => remedy with { Command = remedy.Command?.With(option, value) })],
                    }
                ),
            ],
        };

    /// <summary>Returns the document for scripts, which depend on its names.</summary>
    public JsonObject ToJson() =>
        new()
        {
            ["healthy"] = IsHealthy,
            ["findings"] = new JsonArray([.. Findings.Select(ToJson)]),
            ["notExamined"] = new JsonArray([.. Gaps.Select(static gap => new JsonObject { ["what"] = gap.What, ["why"] = gap.Why })]),
        };

    private static JsonObject ToJson(Finding finding) =>
        new()
        {
            ["rule"] = finding.Rule,
            ["severity"] = JsonNamingPolicy.CamelCase.ConvertName($"{finding.Severity}"),
            ["subjectType"] = JsonNamingPolicy.CamelCase.ConvertName($"{finding.Subject.Kind}"),
            ["subject"] = finding.Subject.Name,
            ["message"] = finding.Text,
            ["remedies"] = new JsonArray([
                .. finding.Remedies.Select(static remedy => new JsonObject
                {
                    ["text"] = remedy.Text,
                    ["command"] = remedy.Command?.ToString(),
                }),
            ]),
        };
}
