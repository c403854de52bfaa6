using System.Text.RegularExpressions;
using Moldau.Operations.Diagnosing;

namespace Moldau.Cli.Fixtures.Diagnosing;

/// <summary>
/// Leaves out the doctor's warning about the disk of the machine, which may be almost full. It concerns the nodes that run as processes;
/// those of a <see cref="Ward"/> have disks of their own.
/// </summary>
internal static partial class MachineDisk
{
    /// <summary>Returns the other findings.</summary>
    public static IEnumerable<Finding> LeaveOut(Diagnosis diagnosis) =>
        diagnosis.Findings.Where(static each => each.Rule != RuleNames.DiskFilling);

    /// <summary>Returns what a command would have printed beside a disk with enough room.</summary>
    public static string LeaveOut(string output)
    {
        int count = Warning().Count(output);
        return count == 0
            ? output
            : Summary()
                .Replace(Warning().Replace(output, ""), summary =>
                    string.Join(", ", summary.Groups[1].Value.Split(", ").Select(Reduce).OfType<string>()) is { Length: > 0 } rest
                        ? $"Findings: {rest}."
                        : "Nothing is wrong."
                );

        string? Reduce(string part) =>
            part.Split(' ') is not [var number, nameof(Severity.Warning)] ? part
            : int.Parse(number, null) - count is > 0 and var left ? $"{left} {Severity.Warning}"
            : null;
    }

    [GeneratedRegex($@"^Warning \[{RuleNames.DiskFilling}\]\n(.+\n)+\n", RegexOptions.Multiline)]
    private static partial Regex Warning();

    [GeneratedRegex(@"^Findings: (.+)\.$", RegexOptions.Multiline)]
    private static partial Regex Summary();
}
