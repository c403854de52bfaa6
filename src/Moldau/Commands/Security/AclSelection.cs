using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations.Permissions;
using Moldau.Security;

namespace Moldau.Commands.Security;

/// <summary>The options that select access control entries.</summary>
internal static class AclSelection
{
    private static readonly Option<string?> User = new("--user", "-u") { Description = "ACLs of this user.", HelpName = "USER" };
    private static readonly Option<string?> Resource = new("--resource", "-r")
    {
        Description = "ACLs with exactly this resource.",
        HelpName = AclText.ResourceSyntax,
    };
    private static readonly Option<string?> AppliesTo = new("--applies-to")
    {
        Description = "All ACLs that apply to this resource, including prefixed and wildcard ones.",
        HelpName = AclText.ResourceSyntax,
    };
    private static readonly Option<string?> Operation = new("--operation", "-o")
    {
        Description = "ACLs with one of these operations, separated by commas.",
        HelpName = "OPERATION",
    };

    public static IEnumerable<Option> Options => [User, Resource, AppliesTo, Operation];

    /// <summary>Returns whether an option restricts the selection.</summary>
    public static bool IsGiven(ParseResult parsed) => Options.Any(option => parsed.GetResult(option) is { Implicit: false });

    /// <summary>Returns whether both options for a resource are given, of which a filter can have only one.</summary>
    public static bool HasTwoResources(ParseResult parsed) =>
        parsed.GetValue(Resource) is not null && parsed.GetValue(AppliesTo) is not null;

    /// <summary>
    /// Returns the entries that a request finds or deletes for the options. A filter has only one operation, so there is a request for
    /// each.
    /// </summary>
    public static async Task<IReadOnlyList<AclEntry>> ForEachAsync(
        ParseResult parsed,
        Func<AclFilter, Task<IReadOnlyList<AclEntry>>> request
    )
    {
        AclFilter filter = WithoutOperation(parsed);
        List<AclEntry> entries = [];
        IEnumerable<AclOperation> operations = parsed.GetValue(Operation) is { } text
            ? AclArguments.OperationsOf(text).Distinct()
            : [AclOperation.Any];
        foreach (AclOperation operation in operations)
            entries.AddRange(await request(filter with { Operation = operation }));
        return entries;
    }

    private static AclFilter WithoutOperation(ParseResult parsed)
    {
        var filter = new AclFilter { Principal = parsed.GetValue(User) is { } user ? AclText.Principal(user) : null };
        if ((parsed.GetValue(Resource) ?? parsed.GetValue(AppliesTo)) is not { } text)
            return filter;
        (ResourceType type, string name, PatternType pattern) = AclArguments.Resource(text);
        return filter with
        {
            ResourceType = type,
            ResourceName = name,
            Pattern = parsed.GetValue(Resource) is null ? PatternType.Match : pattern,
        };
    }
}
