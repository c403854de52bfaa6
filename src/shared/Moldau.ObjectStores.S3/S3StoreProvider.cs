using Moldau.Runtime;

namespace Moldau.ObjectStores.S3;

/// <summary>Opens stores in Amazon S3, and in services with its API.</summary>
public sealed class S3StoreProvider : IStoreProvider
{
    /// <inheritdoc/>
    public StoreKind Kind => StoreKind.S3;

    /// <inheritdoc/>
    public IObjectStore Open(StoreSettings settings, IScheduler scheduler) => new S3ObjectStore(settings, scheduler);

    /// <inheritdoc/>
    public IRequestSigner? CreateSigner(SigningOptions options, IScheduler scheduler) => new SigV4Signer(options, scheduler);
}
