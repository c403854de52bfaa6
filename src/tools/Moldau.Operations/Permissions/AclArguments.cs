using Moldau.Client.Admin;
using Moldau.Declarative;
using Moldau.Security;
using Moldau.ServiceSupport.Patterns;

namespace Moldau.Operations.Permissions;

/// <summary>Parses the arguments of the <c>acl</c> commands.</summary>
internal static class AclArguments
{
    /// <inheritdoc cref="AclText.ParseResource" path="/summary"/>
    /// <exception cref="UsageException">The type is unknown or the name is missing.</exception>
    public static (ResourceType Type, string Name, PatternType Pattern) Resource(string text)
    {
        try
        {
            return AclText.ParseResource(text);
        }
        catch (FormatException malformed)
        {
            throw new UsageException(malformed.Message);
        }
    }

    /// <summary>Returns the warnings about entries to add. Existing ones are not validated, so that they can be deleted.</summary>
    /// <param name="entries">The entries.</param>
    /// <param name="areLiteral">Whether names that look like lists or patterns are meant as they are.</param>
    /// <exception cref="UsageException">An entry has an invalid pattern, or would have no effect.</exception>
    public static string[] Validate(IEnumerable<AclEntry> entries, bool areLiteral)
    {
        List<string> warnings = [];
        foreach (AclEntry entry in entries)
        {
            AclProblem[] doubts = areLiteral
                ? []
                : [.. new[] { AclSyntax.OfResource(entry), AclSyntax.OfPrincipal(entry) }.OfType<AclProblem>()];
            AclProblem? refused = Array.Find(doubts, static doubt => doubt.IsRefused);
            if (AclSyntax.OfEffect(entry) is { } ineffective)
                throw new UsageException((refused ?? ineffective).Reason);
            if (refused is not null)
                throw new UsageException($"{refused.Reason}. If the name really has these characters, use --literal on the command line");
            warnings.AddRange(doubts.Select(static doubt => doubt.Reason));
        }

        return [.. warnings.Distinct()];
    }

    /// <summary>Parses operations that are separated by commas.</summary>
    /// <exception cref="UsageException">An operation is unknown.</exception>
    public static IReadOnlyList<AclOperation> OperationsOf(string text) =>
        [
            .. text.Split(',')
                .Select(static name =>
                {
                    AclOperation found = AclText
                        .Operations.FirstOrDefault(each => each.Name.Equals(name.Trim(), StringComparison.OrdinalIgnoreCase))
                        .Operation;
                    return found != default
                        ? found
                        : throw new UsageException(
                            $"{name}: expected one of {string.Join(", ", AclText.Operations.Select(static each => each.Name))}"
                        );
                }),
        ];
}
