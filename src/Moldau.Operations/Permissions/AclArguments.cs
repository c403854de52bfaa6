using Moldau.Client.Admin;
using Moldau.Declarative;
using Moldau.Security;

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

    /// <summary>Returns entries that are about to be added. Existing ones are not validated, so that they can be listed and deleted.</summary>
    /// <exception cref="UsageException">An entry has an invalid pattern, or would have no effect.</exception>
    public static AclEntry[] Validated(IEnumerable<AclEntry> entries) =>
        [
            .. entries.Select(static entry =>
                (PatternSyntax.RejectResource(entry) ?? PatternSyntax.WhyIneffective(entry)) is { } problem
                    ? throw new UsageException(problem)
                    : entry
            ),
        ];

    /// <summary>Parses operations that are separated by commas.</summary>
    /// <exception cref="UsageException">An operation is unknown.</exception>
    public static IReadOnlyList<AclOperation> OperationsOf(string text) =>
        [
            .. text.Split(',')
                .Select(static name =>
                {
                    AclOperation found = AclText.Operations.FirstOrDefault(each => each.Name == name.Trim()).Operation;
                    return found != default
                        ? found
                        : throw new UsageException(
                            $"{name}: expected one of {string.Join(", ", AclText.Operations.Select(static each => each.Name))}"
                        );
                }),
        ];
}
