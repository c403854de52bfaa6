using Moldau.Runtime;

namespace Moldau.ObjectStores.Azure;

/// <summary>Opens stores in Azure Blob Storage.</summary>
public sealed class AzureStoreProvider : IStoreProvider
{
    /// <inheritdoc/>
    public StoreKind Kind => StoreKind.Azure;

    /// <inheritdoc/>
    public IObjectStore Open(StoreSettings settings, IScheduler scheduler) => new AzureObjectStore(settings, scheduler);
}
