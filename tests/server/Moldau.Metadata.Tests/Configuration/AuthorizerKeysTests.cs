using Moldau.Metadata.Configuration;

namespace Moldau.Metadata.Tests.Configuration;

public sealed class AuthorizerKeysTests
{
    [Fact]
    public void The_keys_of_the_authorizer_are_documented_and_suggested()
    {
        string page = ConfigMarkdown.Write(ConfigCatalog.Broker);
        Assert.Contains("| `super.users` | ", page, StringComparison.Ordinal);
        Assert.Contains("| `allow.everyone.if.no.acl.found` | ", page, StringComparison.Ordinal);
        Assert.Equal("super.users", ForeignKeys.LikelyMeant("super.user", ConfigCatalog.Broker));
    }
}
