using Moldau.ObjectStores;
using Moldau.Runtime;

namespace Moldau.Connect.Sinks.Tests;

/// <summary>Gives the sink for S3 a temporary folder as its bucket.</summary>
internal sealed class FolderAsBucket : IStoreProvider, IDisposable
{
    public string Root { get; } = Directory.CreateTempSubdirectory("moldau-sink-").FullName;

    public StoreKind Kind => StoreKind.S3;

    public string[] Keys =>
        [
            .. Directory
                .GetFiles(Root, "*", SearchOption.AllDirectories)
                .Select(file => Path.GetRelativePath(Root, file).Replace('\\', '/'))
                .Order(StringComparer.Ordinal),
        ];

    public string PathOf(string key) => Path.Join(Root, key);

    public IObjectStore Open(StoreSettings settings, IScheduler scheduler) => new DirectoryObjectStore(Root, scheduler, settings.Prefix);

    public IRequestSigner? CreateSigner(SigningOptions options, IScheduler scheduler) => null;

    public void Dispose() => Directory.Delete(Root, recursive: true);
}
