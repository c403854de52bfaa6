using Moldau.Client.Admin;
using Moldau.Mirroring.Hosting.Following;
using Moldau.Mirroring.Hosting.Following.Acls;
using Moldau.Security;

namespace Moldau.Mirroring.Tests;

public sealed class AclRuleTests
{
    [Theory]
    [InlineData("allow a Read topic:a1", "allow a Read topic:a1", "")]
    [InlineData("allow a Read topic:other", "", "")]
    [InlineData("allow a Read topic:a*", "allow a Read topic:a1|allow a Read topic:a2", "topic:a*")]
    [InlineData("deny a All topic:*", "deny a All topic:a1|deny a All topic:a2|deny a All topic:b", "topic:*")]
    [InlineData("allow known Read topic:*", "", "")]
    [InlineData("allow a Alter cluster:kafka-cluster", "", "cluster")]
    [InlineData("allow a Read group:app-1|allow a Read group:app-test|allow a Read group:x", "allow a Read group:app-1", "")]
    [InlineData("allow a Read group:*", "allow a Read group:app-*|allow a Read group:one", "group:app-*")]
    [InlineData(
        "allow a Read group:app-t*|deny a Read group:app-test",
        "allow a Read group:app-t*|deny a Read group:app-test",
        "group:app-t*"
    )]
    [InlineData("allow a Read topic:b|allow a Write id:x", "allow a Read topic:b", "")]
    [InlineData(
        "allow a Write topic:b|allow a Write id:x|allow b Write id:y|deny * Write id:*",
        "allow a Write topic:b|deny * Write id:x|allow a Write id:x",
        ""
    )]
    public void Entries_are_narrowed_to_what_is_copied_or_listed(string source, string wanted, string listed)
    {
        var findings = new Findings(CopiedKind.Acl);
        var selection = new AclSelection(
            ["a1", "a2", "b"],
            MirrorDefinition.SelectingGroups(["app-*", "!app-test", "one"]),
            Parse("allow known Read topic:*").ToHashSet(),
            findings
        );

        Assert.Equal(Parse(wanted), selection.Select(Parse(source)));
        Assert.Equal(listed, string.Join('|', findings.ToResult(0).NotCopied.Select(static each => each.Name)));
    }

    [Theory]
    [InlineData("group:g", true, false, null, "created")]
    [InlineData("group:g", true, false, true, "created")]
    [InlineData("group:g", true, false, false, "withheld")]
    [InlineData("group:g", true, true, null, "found")]
    [InlineData("topic:t", true, true, null, "")]
    [InlineData("group:g", true, true, true, "")]
    [InlineData("group:g", false, true, null, "")]
    [InlineData("group:g", false, true, false, "forgotten")]
    [InlineData("group:g", false, true, true, "revoked forgotten")]
    [InlineData("topic:t", false, false, true, "revoked forgotten")]
    [InlineData("topic:ended", false, true, true, "forgotten")]
    public void Only_what_the_mirror_has_created_is_revoked(string resource, bool isWanted, bool isHere, bool? isOwn, string expected)
    {
        AclEntry entry = Parse($"allow a Read {resource}")[0];

        AclPlan plan = AclRules.Plan(
            isWanted ? [entry] : [],
            isHere ? [entry] : new HashSet<AclEntry>(),
            isOwn is { } own ? [(entry, own)] : [],
            "ended".Equals
        );

        (string Name, List<AclEntry> Entries)[] all =
        [
            ("created", plan.Created),
            ("found", plan.Found),
            ("revoked", plan.Revoked),
            ("forgotten", plan.Forgotten),
            ("withheld", plan.Withheld),
        ];
        Assert.Equal(expected, string.Join(' ', all.Where(each => each.Entries.Contains(entry)).Select(static each => each.Name)));
    }

    /// <summary>Parses entries such as <c>allow alice Read topic:orders-*</c>, separated by bars.</summary>
    internal static AclEntry[] Parse(string text) =>
        [
            .. from line in text.Split('|', StringSplitOptions.RemoveEmptyEntries)
            let words = line.Split(' ', ':')
            let isPrefix = words[4] is [_, .., '*']
            select new AclEntry(
                words[3] == "id" ? ResourceType.TransactionalId : Enum.Parse<ResourceType>(words[3], ignoreCase: true),
                isPrefix ? words[4][..^1] : words[4],
                $"User:{words[1]}",
                Enum.Parse<AclOperation>(words[2])
            )
            {
                Pattern = isPrefix ? PatternType.Prefixed : PatternType.Literal,
                Permission = Enum.Parse<AclPermission>(words[0], ignoreCase: true),
            },
        ];
}
