using Azure;
using Azure.Core;
using Azure.Identity;
using Azure.Storage;
using Azure.Storage.Blobs;
using static Moldau.ObjectStores.StoreKeys;
using static Moldau.ObjectStores.StoreSettings;

namespace Moldau.ObjectStores.Azure;

/// <summary>Turns the settings of a store into a client of the SDK, without a request.</summary>
internal static class AzureConnection
{
    private const int Retries = 3;

    public static BlobContainerClient Create(StoreSettings settings)
    {
        settings.CheckExcludes(ConnectionString, AccountKey, SasToken);
        settings.CheckExcludes(AccountKey, SasToken);
        // Variables count only where no key gives a credential.
        bool hasKeys = (settings.Text(ConnectionString) ?? settings.Text(AccountKey) ?? settings.Text(SasToken)) is not null;
        string? Credential(string key, string variable) => hasKeys ? settings.Text(key) : Variable(variable);

        // Not the newest version, which emulators and Azure Stack refuse.
        var options = new BlobClientOptions(BlobClientOptions.ServiceVersion.V2023_11_03)
        {
            EncryptionScope = settings.Text(EncryptionScope),
            Retry =
            {
                MaxRetries = Retries,
                Delay = TimeSpan.FromMilliseconds(200),
                NetworkTimeout = BoundedObjectStore.DefaultCallTime / 2,
            },
        };
        return Credential(ConnectionString, "AZURE_STORAGE_CONNECTION_STRING") is { } text
            ? FromConnectionString(settings, text, options)
            : FromAccount(settings, Credential(AccountKey, "AZURE_STORAGE_KEY"), Credential(SasToken, "AZURE_STORAGE_SAS_TOKEN"), options);
    }

    private static BlobContainerClient FromConnectionString(StoreSettings settings, string text, BlobClientOptions options)
    {
        BlobContainerClient client;
        try
        {
            client = new BlobContainerClient(text, settings.Text(Container), options);
        }
        catch (Exception failure) when (failure is FormatException or ArgumentException)
        {
            throw new StoreSettingException(
                ConnectionString,
                "it, or AZURE_STORAGE_CONNECTION_STRING, is no connection string of Azure Storage"
            );
        }
        bool isElsewhere =
            (settings.Text(Account) is { } account && account != client.AccountName)
            || (
                settings.Text(AzureEndpoint) is { } endpoint
                && !new Uri(endpoint).Authority.Equals(client.Uri.Authority, StringComparison.Ordinal)
            );
        return isElsewhere
            ? throw new StoreSettingException(ConnectionString, "it, or AZURE_STORAGE_CONNECTION_STRING, names another account or endpoint")
            : client;
    }

    private static BlobContainerClient FromAccount(StoreSettings settings, string? key, string? signature, BlobClientOptions options)
    {
        string? account = settings.Text(Account) ?? Variable("AZURE_STORAGE_ACCOUNT");
        string? endpoint = settings.Text(AzureEndpoint) ?? (account is null ? null : $"https://{account}.blob.core.windows.net");
        if (!Uri.TryCreate($"{endpoint?.TrimEnd('/')}/{settings.Text(Container)}", UriKind.Absolute, out Uri? url) || endpoint is null)
            throw MissingAccount();
        if (key is not null)
        {
            return Convert.TryFromBase64String(key, new byte[key.Length], out _)
                ? new BlobContainerClient(url, new StorageSharedKeyCredential(account ?? throw MissingAccount(), key), options)
                : throw new StoreSettingException(AccountKey, "it, or AZURE_STORAGE_KEY, is not Base64");
        }
        if (signature is not null)
            return new BlobContainerClient(url, new AzureSasCredential(signature), options);
        return url.Scheme == Uri.UriSchemeHttps
            ? new BlobContainerClient(url, FindIdentity(), options)
            : throw new StoreSettingException(
                AccountKey,
                "it is missing, and without https:// no identity of Entra ID can be used instead"
            );
    }

    private static StoreSettingException MissingAccount() =>
        new(Account, "it is missing. Set it or AZURE_STORAGE_ACCOUNT, or add ?account=NAME to the URL");

    // The identities of servers. DefaultAzureCredential would add those of developers' tools, and start their programs.
    private static TokenCredential FindIdentity()
    {
        string? client = Variable("AZURE_CLIENT_ID");
        if (Variable("AZURE_FEDERATED_TOKEN_FILE") is not null)
            return new WorkloadIdentityCredential();
        if (client is not null && Variable("AZURE_TENANT_ID") is { } tenant && Variable("AZURE_CLIENT_SECRET") is { } secret)
            return new ClientSecretCredential(tenant, client, secret);
        return new ManagedIdentityCredential(
            client is null ? ManagedIdentityId.SystemAssigned : ManagedIdentityId.FromUserAssignedClientId(client)
        );
    }
}
