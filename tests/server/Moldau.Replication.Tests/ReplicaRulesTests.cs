using System.Text.RegularExpressions;
using Moldau.House.Tests;
using Moldau.Protocol;
using static Moldau.Replication.ReplicaCondition;

namespace Moldau.Replication.Tests;

/// <summary>Checks the verdict on every use in every state. With <c>MOLDAU_WRITE_DOCS=1</c> it updates the tables of the design page.</summary>
public sealed partial class ReplicaRulesTests
{
    private static readonly ReplicaCondition[] Conditions = Enum.GetValues<ReplicaCondition>()[1..];
    private static readonly ReplicaCondition[] States =
    [
        .. Enumerable.Range(0, 1 << Conditions.Length).Select(static bits => (ReplicaCondition)bits),
    ];

    [Fact]
    public void Each_use_gets_the_error_that_clients_expect_in_every_state() =>
        Assert.Empty(
            from use in Enum.GetValues<ReplicaUse>()
            from state in States
            where ReplicaRules.Decide(use, state).Error != ExpectedError(use, state)
            select (use, state)
        );

    [Fact]
    public void A_refusal_names_one_condition_of_the_state_with_a_reason_of_its_own()
    {
        Assert.Empty(
            from use in Enum.GetValues<ReplicaUse>()
            from state in States
            let verdict = ReplicaRules.Decide(use, state)
            where !state.HasFlag(verdict.Cause) || verdict.IsRefused != (verdict.Reason is not null)
            select (use, state)
        );
        Assert.Distinct(Conditions.Select(static each => new ReplicaVerdict(each).Reason));
    }

    [Fact]
    public void No_two_conditions_have_the_same_effects() =>
        Assert.Distinct(
            from condition in Conditions
            select string.Join(' ', Enum.GetValues<ReplicaUse>().Where(use => ((ReplicaCondition)use).HasFlag(condition)))
                + new ReplicaVerdict(condition).Error
        );

    [Fact]
    public void The_design_page_has_the_tables()
    {
        const string Page = "docs/design/replication.md";
        IEnumerable<string> conditions =
            from condition in Conditions
            let verdict = new ReplicaVerdict(condition)
            select $"| `{condition}` | {verdict.Reason} | {verdict.Error.KafkaName()} |\n";
        IEnumerable<string> uses =
            from member in DocumentedMember().Matches(Repository.Read("src/server/Moldau.Replication/ReplicaRules.cs"))
            let use = Enum.Parse<ReplicaUse>(member.Groups["name"].Value)
            select $"| `{use}` | {member.Groups["summary"].Value.Replace("<c>", "`").Replace("</c>", "`")} | {RefusalsOf(use)} |\n";
        Assert.Equal(Enum.GetValues<ReplicaUse>().Length, uses.Count());
        string page = Repository.Read(Page).ReplaceLineEndings("\n"),
            expected = Rows().Replace(page, rows => string.Concat(rows.Groups["table"].Value == "use" ? uses : conditions));
        if (Environment.GetEnvironmentVariable("MOLDAU_WRITE_DOCS") == "1")
            File.WriteAllText(Path.Join(Repository.Root, Page), page = expected);
        Assert.Equal(2, Rows().Count(page));
        Assert.True(page == expected, $"{Page} is out of date: run this test with MOLDAU_WRITE_DOCS=1");
    }

    // The smallest states in which a use is refused, each with the conditions that lift the refusal.
    private static string RefusalsOf(ReplicaUse use)
    {
        return string.Join(
            "; ",
            from state in States
            where Refuses(state) && !Parts(state).Any(each => Refuses(state & ~each))
            let exceptions = Array.FindAll(Conditions, each => !Refuses(state | each))
            select Names(Parts(state), " and ") + (exceptions.Length > 0 ? $", unless {Names(exceptions, " or ")}" : "")
        );

        bool Refuses(ReplicaCondition state) => ReplicaRules.Decide(use, state).IsRefused;
        static IEnumerable<ReplicaCondition> Parts(ReplicaCondition state) => Conditions.Where(each => state.HasFlag(each));
        static string Names(IEnumerable<ReplicaCondition> all, string between) =>
            string.Join(between, all.Select(static each => $"`{each}`"));
    }

    // Independent of the values of the enums, whose order decides the precedence.
    private static ErrorCode ExpectedError(ReplicaUse use, ReplicaCondition state)
    {
        const ErrorCode Elsewhere = ErrorCode.NotLeaderOrFollower;
        bool isInDoubt = Any(Replaced | Doubtful);
        return use switch
        {
            ReplicaUse.Wait or ReplicaUse.Finish or ReplicaUse.Follow or ReplicaUse.Acknowledge when Any(Gone) => Elsewhere,
            ReplicaUse.Serve or ReplicaUse.Wait or ReplicaUse.Follow or ReplicaUse.HandOver when Any(Offline) =>
                ErrorCode.KafkaStorageError,
            ReplicaUse.Admit when Any(Mirrored) && !Any(NotLeader) && !isInDoubt => ErrorCode.PolicyViolation,
            ReplicaUse.Admit when Any(Reserved) => ErrorCode.InvalidRecord,
            ReplicaUse.Append or ReplicaUse.Lead or ReplicaUse.Poll when isInDoubt => Elsewhere,
            ReplicaUse.Append when Any(Damaged) => ErrorCode.KafkaStorageError,
            ReplicaUse.Queue or ReplicaUse.Acknowledge or ReplicaUse.HandOver when Any(NotLeader | Replaced) => Elsewhere,
            ReplicaUse.Change when Any(Mirrored) => ErrorCode.PolicyViolation,
            ReplicaUse.Change when Any(Sealed) => Elsewhere,
            ReplicaUse.Poll when Any(Hanging | Unconfirmed) || (Any(OutOfSync) && Any(Stalled)) => Elsewhere,
            ReplicaUse.ReadNear or ReplicaUse.PollNear when Any(OutOfSync) => Elsewhere,
            ReplicaUse.PollNear when Any(Stalled) => Elsewhere,
            ReplicaUse.Follow when Any(Suspended) => Elsewhere,
            ReplicaUse.Buffer or ReplicaUse.Repair when Any(Hanging) => Elsewhere,
            ReplicaUse.Follow or ReplicaUse.Repair when Any(Blocked) => ErrorCode.KafkaStorageError,
            _ => ErrorCode.None,
        };

        bool Any(ReplicaCondition conditions) => (state & conditions) != None;
    }

    [GeneratedRegex(@"<summary>(?<summary>.+)\.</summary>\s+(?<name>\w+) = ")]
    private static partial Regex DocumentedMember();

    [GeneratedRegex(@"(?<=\n\| (?<table>condition|use) \|.*\n\|---.*\n)(\| .*\n)*")]
    private static partial Regex Rows();
}
