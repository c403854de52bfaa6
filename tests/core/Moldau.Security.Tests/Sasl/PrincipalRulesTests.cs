using Moldau.Security.Sasl.Kerberos;

namespace Moldau.Security.Tests.Sasl;

public sealed class PrincipalRulesTests
{
    [Theory]
    [InlineData("DEFAULT", "alice@HOME", "alice")]
    [InlineData("DEFAULT", "kafka/node1@HOME", "kafka")]
    [InlineData("DEFAULT", "alice@ELSEWHERE", null)]
    [InlineData("DEFAULT", "alice", "alice")]
    [InlineData("DEFAULT", "a/b/c@HOME", null)]
    [InlineData("RULE:[1:$1]", "Alice@ELSEWHERE", "Alice")]
    [InlineData("RULE:[1:$1]/L", "Alice@ELSEWHERE", "alice")]
    [InlineData("RULE:[2:$1]", "alice@HOME", null)]
    [InlineData("RULE:[2:$1-$2-$0](.*-HOME)s/-HOME$//U", "alice/admin@HOME", "ALICE-ADMIN")]
    [InlineData("RULE:[1:$1@$0](.*@HOME)s/@.*//", "alice@ELSEWHERE", null)]
    [InlineData("RULE:[1:$1@$0](.*@HOME)s/@.*//", "alice@HOME", "alice")]
    [InlineData("RULE:[1:$1@$0]", "alice@HOME", null)]
    [InlineData("RULE:[1:$1]s/a/b/g", "anna@HOME", "bnnb")]
    [InlineData("RULE:[1:$1]s/a/b/", "anna@HOME", "bnna")]
    public void A_principal_is_mapped_as_by_Kafka(string rule, string principal, string? user) =>
        Assert.Equal(user, new PrincipalRules([rule], "HOME").Map(principal));

    [Theory]
    [InlineData("default")]
    [InlineData("RULE:[x:$1]")]
    [InlineData("RULE:[1:$1](")]
    [InlineData("RULE:[1:$1]([)")]
    public void A_malformed_rule_is_refused(string rule) => Assert.Throws<FormatException>(() => new PrincipalRules([rule], null));
}
