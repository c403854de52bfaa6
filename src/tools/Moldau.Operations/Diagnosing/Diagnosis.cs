using System.Text.Json;
using System.Text.Json.Nodes;
using Moldau.Operations.Formats;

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

    /// <summary>Gets the state of the backup; null if the cluster keeps none.</summary>
    public BackupStatus? Backup { get; init; }

    /// <summary>Gets the critical findings and failures of the object store that the problems of <c>cluster status</c> do not show.</summary>
    public IReadOnlyList<Finding> Urgent { get; init; } = [];

    /// <summary>Gets the first findings of each rule, without the remedies that would repeat those of the finding before.</summary>
    public IReadOnlyList<Finding> Shown => [.. First.Zip(First.Prepend(null), WithoutRepeats)];

    /// <summary>Gets a sentence for each rule with findings that are not <see cref="Shown"/>.</summary>
    public IEnumerable<string> Omissions =>
        from same in Findings.Except(First).GroupBy(static each => each.Rule)
        select $"{same.Key}: {same.Count()} more, about {Phrases.List(same.Select(static each => each.Subject.Name).Distinct())}.";

    /// <summary>Gets whether there is no finding other than notices.</summary>
    public bool IsHealthy => Findings.All(static finding => finding.Severity == Severity.Notice);

    private IEnumerable<Finding> First =>
        Findings.Intersect(Findings.GroupBy(static each => each.Rule).SelectMany(static same => same.Take(ShownPerRule)));

    /// <summary>Returns the findings about one topic, group, broker, transaction or client.</summary>
    public IEnumerable<Finding> About(Subject subject) => Findings.Where(finding => finding.Subject == subject);

    /// <summary>Returns this diagnosis with an option added to each command that connects to the cluster.</summary>
    public Diagnosis WithOption(string option, string value) =>
        this with
        {
            Findings =
            [
                .. Findings.Select(finding =>
                    finding with
                    {
                        Remedies =
                        [
                            .. finding.Remedies.Select(remedy =>
                                remedy.Command is { IsOffline: false } command
                                    ? remedy with
                                    {
                                        Command = command.With(option, value),
                                    }
                                    : remedy
                            ),
                        ],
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
            ["backup"] = Backup?.ToJson(),
        };

    // The first remedy stays if another one is new, because the others are alternatives to it.
    private static Finding WithoutRepeats(Finding finding, Finding? before)
    {
        bool IsNew(Remedy remedy) =>
            before?.Remedies.Any(each => each.Text == remedy.Text && $"{each.Command}" == $"{remedy.Command}") != true;

        return finding with
        {
            Remedies =
                finding.Remedies.Count == 0 || finding.Remedies.Any(IsNew)
                    ? [.. finding.Remedies.Where((remedy, index) => index == 0 || IsNew(remedy))]
                    : [new Remedy("The same helps as for the finding above.")],
        };
    }

    private static JsonObject ToJson(Finding finding) =>
        new()
        {
            ["rule"] = finding.Rule,
            ["severity"] = JsonNamingPolicy.CamelCase.ConvertName($"{finding.Severity}"),
            ["subjectType"] = JsonNamingPolicy.CamelCase.ConvertName($"{finding.Subject.Kind}"),
            ["subject"] = finding.Subject.Name,
            ["message"] = finding.Text,
            ["remedies"] = JsonArrays.Of(finding.Remedies, static remedy => new JsonObject
            {
                ["text"] = remedy.Text,
                ["command"] = remedy.Command?.ToString(),
            }),
        };
}
