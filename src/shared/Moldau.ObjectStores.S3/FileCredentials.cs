using Amazon.Runtime;

namespace Moldau.ObjectStores.S3;

/// <summary>Reads an access key from a properties file, and again every ten seconds, so that it can be replaced. Thread-safe.</summary>
internal sealed class FileCredentials(string path, TimeProvider time) : AWSCredentials
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(10);

    private readonly Lock gate = new();
    private ImmutableCredentials? known;
    private long readAt;

    public override ImmutableCredentials GetCredentials()
    {
        lock (gate)
        {
            if (known is null || time.GetElapsedTime(readAt) >= Lifetime)
                (known, readAt) = (Read(), time.GetTimestamp());
            return known;
        }
    }

    private ImmutableCredentials Read()
    {
        string[][] pairs;
        try
        {
            pairs = [.. File.ReadLines(path).Select(static line => line.Split('=', 2, StringSplitOptions.TrimEntries))];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new StoreRefusal(ObjectStoreFailure.Denied, $"{StoreKeys.CredentialsFile} cannot be read: {failure.Message}");
        }
        return Find(StoreKeys.AccessKey) is { } id && Find(StoreKeys.SecretKey) is { } secret
            ? new ImmutableCredentials(id, secret, Find(StoreKeys.SessionToken))
            : throw new StoreRefusal(
                ObjectStoreFailure.Denied,
                $"{path} needs rsm.config.{StoreKeys.AccessKey} and rsm.config.{StoreKeys.SecretKey}"
            );

        string? Find(string key) =>
            pairs
                .LastOrDefault(pair =>
                    pair is [var name, [_, ..]] && (name == $"rsm.config.{key}" || name == key[StoreKeys.Section.Length..])
                )
                ?[1];
    }
}
