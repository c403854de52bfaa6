using Moldau.ObjectStores;
using Moldau.ObjectStores.Azure;
using Moldau.ObjectStores.S3;
using Moldau.Runtime;

namespace Moldau.Starting;

/// <summary>Provides the stores with an SDK. Their assemblies are loaded when such a store is opened, and not before.</summary>
internal static class ProgramStores
{
    public static IReadOnlyList<IStoreProvider> Providers { get; } =
    [new Deferred(StoreKind.S3, static () => new S3StoreProvider()), new Deferred(StoreKind.Azure, static () => new AzureStoreProvider())];

    private sealed class Deferred(StoreKind kind, Func<IStoreProvider> create) : IStoreProvider
    {
        public StoreKind Kind => kind;

        public IObjectStore Open(StoreSettings settings, IScheduler scheduler) => create().Open(settings, scheduler);

        public IRequestSigner? CreateSigner(SigningOptions options, IScheduler scheduler) => create().CreateSigner(options, scheduler);
    }
}
