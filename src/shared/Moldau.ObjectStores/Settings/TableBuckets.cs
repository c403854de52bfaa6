namespace Moldau.ObjectStores;

/// <summary>
/// Recognizes the buckets that Amazon S3 Tables creates, one for each table. AWS reserves their suffix, so no other bucket has it.
/// </summary>
public static class TableBuckets
{
    /// <summary>The URL that stands for all of them. It can have the query of any URL of S3.</summary>
    public const string Pattern = "s3://*" + Suffix;

    private const string Suffix = "--table-s3";

    /// <summary>Returns whether a URL is the <see cref="Pattern"/>.</summary>
    public static bool IsPattern(string url) => url.Split('?')[0].TrimEnd('/') == Pattern;

    /// <summary>Returns whether a name is that of such a bucket.</summary>
    public static bool Includes(string bucket) =>
        bucket.EndsWith(Suffix, StringComparison.Ordinal)
        && bucket.Length <= 63
        && char.IsAsciiLetterOrDigit(bucket[0])
        && bucket.All(static letter => char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter) || letter == '-');

    /// <summary>Returns the URL of one bucket with the query of a pattern; by default of an example, for checking the settings.</summary>
    public static string UrlOf(string pattern, string bucket = "example" + Suffix) => $"s3://{bucket}{pattern[Pattern.Length..]}";
}
