using System.Collections.Immutable;
using System.Text.RegularExpressions;

namespace Moldau.Schemas.Json;

/// <summary>
/// Represents a regular expression of a schema, which may come from a stranger. It means what it means in Java, as for Confluent's registry.
/// One that Java refuses may still be one of .NET, such as <c>^{a}$</c>.
/// </summary>
internal sealed class JsonPattern
{
    // .NET's expressions cannot count their steps, so that each use counts for the time that it may take.
    private const int ForeignSteps = SchemaLimits.ComparisonStepsMax / 1000;

    // The limit is of real time, which also passes while the process is paused. Only a match that exceeds it repeatedly is too slow.
    private const int Attempts = 5;
    private static readonly TimeSpan TimeMax = TimeSpan.FromMilliseconds(100);

    private readonly SchemaBudget steps;
    private readonly PatternPart? java;
    private readonly bool hasBackReference;
    private readonly Regex? foreign;

    /// <exception cref="SchemaException">The pattern is invalid.</exception>
    public JsonPattern(string pattern, SchemaBudget steps)
    {
        this.steps = steps;
        steps.Spend(pattern.Length);
        try
        {
            JavaPatternParser parser = new(pattern, steps);
            java = parser.Parse();
            hasBackReference = parser.HasBackReference;
        }
        catch (FormatException error)
        {
            steps.Spend(ForeignSteps + (100L * pattern.Length));
            foreign = ParseForeign(pattern)
                ?? throw new SchemaException($"the pattern '{pattern}' of a property is no regular expression: {error.Message}", error);
        }
    }

    /// <summary>Returns whether the pattern matches anywhere in a text.</summary>
    /// <exception cref="SchemaException">The match takes too long.</exception>
    public bool IsMatch(string text)
    {
        steps.Spend(1 + text.Length);
        if (java is null)
            return IsForeignMatch(text);
        PatternMatch match = new([.. text.EnumerateRunes().Select(static rune => rune.Value)], steps);
        ImmutableDictionary<int, (int, int)>? groups = hasBackReference ? ImmutableDictionary<int, (int, int)>.Empty : null;
        return Enumerable.Range(0, match.Text.Length + 1).Any(start => match.Run(java, new PatternState(start, groups)).Count > 0);
    }

    private bool IsForeignMatch(string text)
    {
        for (int attempt = 1; ; attempt++)
        {
            steps.Spend(foreign!.Options.HasFlag(RegexOptions.NonBacktracking) ? foreign.ToString().Length : 10 * ForeignSteps);
            try
            {
                return foreign.IsMatch(text);
            }
            catch (RegexMatchTimeoutException error)
            {
                if (attempt == Attempts)
                    throw new SchemaException($"the pattern '{error.Pattern}' of a property takes too long", error);
            }
        }
    }

    private static Regex? ParseForeign(string pattern)
    {
        try
        {
            return new Regex(pattern, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
        }
        catch (NotSupportedException)
        {
            // For example a lookahead. Such patterns can take exponential time.
            return new Regex(pattern, RegexOptions.CultureInvariant, TimeMax);
        }
        catch (ArgumentException)
        {
            return null;
        }
    }
}
