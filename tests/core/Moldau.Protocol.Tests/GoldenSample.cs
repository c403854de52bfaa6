namespace Moldau.Protocol.Tests;

/// <summary>Locates the sample of Kafka's golden cases that the repository contains.</summary>
internal static class GoldenSample
{
    public static string Folder { get; } = Path.Combine(AppContext.BaseDirectory, "golden");

    /// <summary>Returns the path of a file with cases of record batches.</summary>
    public static string Records(string fileName) => Path.Combine(Folder, "records", fileName);
}
