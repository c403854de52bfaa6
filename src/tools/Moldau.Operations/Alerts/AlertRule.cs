using System.Text.RegularExpressions;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Alerts;

/// <summary>Represents a rule of deploy/monitoring/alerts.yml that compares a current value with a threshold.</summary>
/// <param name="Name">The name of the alert.</param>
/// <param name="Measure">The left side of the rule's expression: a metric, or a term of metrics.</param>
/// <param name="Comparison">The operator: less than or greater than.</param>
/// <param name="Threshold">The right side of the expression.</param>
/// <param name="Summary">The rule's summary, with its placeholders.</param>
internal sealed partial record AlertRule(string Name, string Measure, char Comparison, double Threshold, string Summary)
{
    /// <summary>Returns whether a value raises the alert.</summary>
    public bool IsRaisedBy(double value) => Comparison == '<' ? value < Threshold : value > Threshold;

    /// <summary>Returns the summary with its placeholders replaced.</summary>
    /// <param name="value">The value.</param>
    /// <param name="instance">The name of the node.</param>
    /// <param name="label">The value of the summary's other label: a log directory, a listener or a group.</param>
    public string Describe(double value, string instance, string label) =>
        Placeholder()
            .Replace(Summary, match => match.Groups[1].Value switch
                {
                    "$value" => Numbers.Rounded(value),
                    "$value | humanizePercentage" => $"{value * 100:0.#} %",
                    // Only the validity of a certificate becomes negative.
                    "$value | humanizeDuration" when value < 0 => $"0 s: it expired {Numbers.Duration((long)Math.Abs(value))} ago",
                    "$value | humanizeDuration" => Numbers.Duration((long)value),
                    "$labels.instance" => instance,
                    _ => label,
                });

    [GeneratedRegex(@"\{\{ (.+?) \}\}")]
    private static partial Regex Placeholder();
}
