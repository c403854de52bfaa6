using Moldau.Broker.Publishing;
using Moldau.Broker.Requests.Authentication;
using Moldau.Broker.Tests.Scheduling;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Security.Sasl.Scram;

namespace Moldau.Broker.Tests.Requests.Authentication;

public sealed class ScramAccountsTests
{
    /// <summary>
    /// The first record of a new cluster names the leader. Without logins between the voters, the users that follow could not be committed.
    /// </summary>
    [Fact]
    public async Task The_users_of_the_formatted_directory_count_until_the_metadata_has_a_version()
    {
        var credential = new ScramCredential([1], [2], [3], 4096);
        MetadataImage formatted = MetadataImage.Empty with
        {
            Scram = new ScramImage
            {
                Credentials = ScramImage.Empty.Credentials.Add(new ScramCredentialKey(ScramMechanism.Sha512.Type, "node"), credential),
            },
        };
        var metadata = new MetadataCache();
        var accounts = new ScramAccountFinder(metadata, () => Task.FromResult(formatted), null, new ManualScheduler());
        metadata.Publish(MetadataImage.Empty with { Provenance = new MetadataProvenance(0, 1, 0) });
        Assert.Equal(credential, await FindAsync());
        metadata.Publish(metadata.Image with { Features = new FeaturesImage { MetadataVersion = MetadataVersion.Latest } });
        Assert.Null(await FindAsync());

        async Task<ScramCredential?> FindAsync()
        {
            await accounts.PrepareAsync();
            return accounts.Find(ScramMechanism.Sha512, "node", isToken: false)?.Credential;
        }
    }
}
