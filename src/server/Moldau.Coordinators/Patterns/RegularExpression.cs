namespace Moldau.Coordinators.Patterns;

/// <summary>
/// Represents a regular expression in the syntax of RE2, by which consumers subscribe to topics (KIP-848). Immutable. The time of a match is
/// proportional to the length of the text for every pattern, so that no client can stop a coordinator with its pattern.
/// </summary>
public sealed class RegularExpression
{
    private RegularExpression(PatternProgram program) => Program = program;

    internal PatternProgram Program { get; }

    /// <summary>Parses a pattern. Returns null and tells what is wrong where, and what to write instead, if it is invalid.</summary>
    public static RegularExpression? Parse(string pattern, out string? error)
    {
        try
        {
            error = null;
            return new(PatternProgram.Compile(PatternParser.Parse(pattern)));
        }
        catch (PatternException invalid)
        {
            error = invalid.Message;
            return null;
        }
    }

    /// <summary>Returns whether the whole text matches.</summary>
    public bool IsMatch(string text) => PatternMatcher.IsMatch(Program, text, out _);
}
