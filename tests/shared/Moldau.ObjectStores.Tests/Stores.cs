using System.Runtime.CompilerServices;
using Moldau.ObjectStores.Azure;
using Moldau.ObjectStores.S3;
using Moldau.Runtime;

namespace Moldau.ObjectStores.Tests;

/// <summary>Provides what all tests of stores use.</summary>
internal static class Stores
{
    public static IScheduler RealScheduler { get; } = new ThreadPoolScheduler(TimeProvider.System, static (_, _) => { });

    public static CancellationToken Token => TestContext.Current.CancellationToken;

    public static IObjectStore OpenUrl(string url, Dictionary<string, string> keys) =>
        StoreSettings.Parse(url, keys)!.Open(RealScheduler, [new S3StoreProvider(), new AzureStoreProvider()]);

    public static byte[] Bytes(int count, int seed = 1)
    {
        byte[] bytes = new byte[count];
        new Random(seed).NextBytes(bytes);
        return bytes;
    }

    /// <summary>Parses <c>key=value</c> texts.</summary>
    public static Dictionary<string, string> Pairs(params string[] texts) =>
        texts.Select(static text => text.Split('=', 2)).ToDictionary(static pair => pair[0], static pair => pair[1]);

    /// <summary>Asserts that a call fails in a way, and returns the message.</summary>
    public static async Task<string> FailsAsync(ObjectStoreFailure expected, Func<Task> call)
    {
        ObjectStoreException failure = await Assert.ThrowsAsync<ObjectStoreException>(call);
        Assert.True(failure.Failure == expected, $"{failure.Failure} instead of {expected}: {failure.Message}");
        return failure.ToString();
    }

    // Child processes inherit it.
    [ModuleInitializer]
    internal static void AskNoMetadataService() => Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
}

/// <summary>Represents a temporary folder.</summary>
internal sealed class Scratch : IDisposable
{
    public string Root { get; } = Directory.CreateTempSubdirectory("moldau-stores-").FullName;

    public string PathOf(string name) => Path.Join(Root, name);

    public string[] Entries() =>
        [
            .. Directory
                .GetFileSystemEntries(Root, "*", SearchOption.AllDirectories)
                .Select(path => Path.GetRelativePath(Root, path).Replace('\\', '/'))
                .Order(StringComparer.Ordinal),
        ];

    public void Dispose() => Directory.Delete(Root, recursive: true);
}
