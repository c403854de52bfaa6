using Moldau.Security.Tls;

namespace Moldau.Security.Tests.Tls;

public sealed class PrincipalMappingTests
{
    [Theory]
    [InlineData("DEFAULT", "CN=a,O=b", "CN=a,O=b")]
    [InlineData(null, "CN=a,O=b", "CN=a,O=b")]
    [InlineData("RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/L, DEFAULT", "CN=Duke,OU=ServiceUsers,O=Org", "duke")]
    [InlineData("RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/L, DEFAULT", "CN=Duke,OU=Other", "CN=Duke,OU=Other")]
    [InlineData("RULE:^CN=(.*?),OU=(.*?),O=.*$/$1@$2/U", "CN=Duke,OU=SME,O=mycp", "DUKE@SME")]
    [InlineData(" ,, RULE:CN=(\\w+)/$1/ ,", "CN=ann", "ann")]
    [InlineData("RULE:CN=(\\w+)/$12/", "CN=ann", "ann2")] // There is no group 12.
    [InlineData("RULE:CN=(\\w+)/$1@$4/", "CN=ann", "ann@$4")]
    [InlineData("RULE:CN=(\\w+)/\\$1\\/x/", "CN=ann", "$1/x")]
    [InlineData("RULE:^CN=((\\\\, *|\\w)+)(,.*|$)/$1/,DEFAULT", "CN=Tkac\\, Adam,OU=ITZ", "Tkac\\, Adam")]
    [InlineData("RULE:,RULE:,/,RULE:,\\//U", ",RULE:,", ",RULE:,/")]
    public void The_first_rule_that_matches_the_whole_name_decides(string? rules, string name, string principal) =>
        Assert.Equal(principal, PrincipalMapping.Parse(rules).NameOf(name));

    [Fact]
    public void A_name_that_no_rule_matches_has_no_principal()
    {
        Assert.Null(PrincipalMapping.Parse("RULE:CN=(\\w+)/$1/").NameOf("CN=ann,O=more"));
        Assert.Null(PrincipalMapping.Parse("").NameOf("CN=ann"));
    }

    [Theory]
    [InlineData("default")]
    [InlineData("DEFAUL")]
    [InlineData("DEFAULT/L")]
    [InlineData("RULE:CN=(.*?),OU=ServiceUsers.*/$1")]
    [InlineData("rule:^CN=(.*?),OU=ServiceUsers.*$/$1/")]
    [InlineData("RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/L/U")]
    [InlineData("RULE:^CN=(.*?),OU=ServiceUsers.*$/L")]
    [InlineData("RULE:^CN=(.*?),OU=ServiceUsers.*$/LU")]
    [InlineData("RULE:CN=(/$1/")]
    public void Malformed_rules_are_refused(string rules) =>
        Assert.Contains("ssl.principal.mapping.rules", Assert.Throws<TlsStoreException>(() => PrincipalMapping.Parse(rules)).Message);

    [Fact]
    public void An_expression_that_takes_too_long_matches_nothing() =>
        Assert.Null(PrincipalMapping.Parse("RULE:CN=(a+)+b/$1/").NameOf("CN=" + new string('a', 64)));
}
