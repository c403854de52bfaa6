using System.CommandLine;
using System.CommandLine.Parsing;

namespace Moldau.Commands;

/// <summary>
/// Finds unknown options among the arguments of a command. The parser assigns every unmatched word to an argument that takes several names,
/// so a mistyped option would otherwise become the name of a topic to create or delete.
/// </summary>
internal static class UnknownOptions
{
    // Text editors and web pages replace two hyphens by an en dash or an em dash.
    private const string Dashes = "-\u2013\u2014";

    /// <summary>Returns the first unknown option; null if there is none. Words after <c>--</c> are always names.</summary>
    public static string? Find(ParseResult parsed)
    {
        HashSet<Token> names = [.. parsed.CommandResult.Children.OfType<ArgumentResult>().SelectMany(static argument => argument.Tokens)];
        return parsed
            .Tokens.TakeWhile(static token => token.Type != TokenType.DoubleDash)
            .FirstOrDefault(token => token.Value.Length > 1 && Dashes.Contains(token.Value[0]) && names.Contains(token))
            ?.Value;
    }
}
