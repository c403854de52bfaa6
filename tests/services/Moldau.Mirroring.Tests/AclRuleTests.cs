using Moldau.Client.Admin;
using Moldau.Mirroring.Service.Following;
using Moldau.Mirroring.Service.Following.Acls;
using Moldau.Security;

namespace Moldau.Mirroring.Tests;

public sealed class AclRuleTests
{
    private static readonly HashSet<string> Ended = ["ended"];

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
            Ended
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

    [Theory]
    [InlineData("allow a Write topic:ended", true)]
    [InlineData("allow a Write topic:end*", true)]
    [InlineData("allow a Write topic:*", true)]
    [InlineData("allow * Read topic:ended", true)]
    [InlineData("allow a Write topic:other*", false)]
    [InlineData("allow b Write topic:end*", false)]
    public void An_entry_that_a_moved_application_may_need_is_kept_with_its_note(string onTopic, bool isKept)
    {
        AclEntry id = Parse("allow a Write id:x")[0];

        AclPlan plan = AclRules.Plan([], Parse(onTopic).Append(id).ToHashSet(), [(id, true)], Ended);

        Assert.Equal((isKept, !isKept, !isKept), (plan.Kept.Contains(id), plan.Revoked.Contains(id), plan.Forgotten.Contains(id)));
    }

    [Theory]
    [InlineData("deny * Write topic:t", "User:o", false, true)]
    [InlineData("deny o All topic:t", "User:o", false, true)]
    [InlineData("deny o Read group:g", "User:o", false, true)]
    [InlineData("deny * Write topic:t", null, true, false)]
    [InlineData("deny a Write topic:t", "User:o", true, false)]
    [InlineData("deny * Write id:x", "User:o", true, false)]
    [InlineData("deny a Read group:g", "User:o", true, null)]
    public void A_denial_never_disables_the_owner_and_one_of_writes_is_listed(string entry, string? owner, bool isCopied, bool? isProblem)
    {
        List<AclEntry> wanted = [.. Parse(entry)];
        var findings = new Findings(CopiedKind.Acl);

        AclRules.CheckDenials(wanted, owner, [], findings);

        Assert.Equal((isCopied, isProblem), (wanted.Count == 1, findings.ToResult(0).NotCopied.SingleOrDefault()?.IsProblem));
    }

    [Theory]
    [InlineData("o", 0)]
    [InlineData("other", 1)]
    public void A_denial_for_a_role_of_the_owner_is_not_copied(string member, int copied)
    {
        List<AclEntry> wanted = [Parse("deny a Write topic:t")[0] with { Principal = "Role:r" }];

        AclRules.CheckDenials(
            wanted,
            "User:o",
            [new(ResourceType.User, $"User:{member}", "Role:r", AclOperation.All)],
            new Findings(CopiedKind.Acl)
        );

        Assert.Equal(copied, wanted.Count);
    }

    [Fact]
    public void Only_allow_entries_wait_for_an_opposite_mirror() =>
        Assert.Equal([true, false], Parse("allow a Read group:g|deny a Read group:g").Select(AclRules.IsDelayed));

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
