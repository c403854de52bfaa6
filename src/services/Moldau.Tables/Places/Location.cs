namespace Moldau.Tables.Places;

/// <summary>
/// Represents a path as Iceberg's readers open it: literally, without decoding. It has no part that is empty, <c>.</c> or <c>..</c>, so that
/// one location is below another exactly if its path begins with the other's.
/// </summary>
/// <param name="Scheme">The scheme; <c>file</c> for a folder.</param>
/// <param name="Authority">The bucket, container or NameNode.</param>
/// <param name="Path">The path, without slashes at its ends.</param>
internal sealed record Location(string Scheme, string Authority, string Path)
{
    private static readonly string[] Schemes =
    [
        "file",
        "s3",
        "s3a",
        "hdfs",
        "webhdfs",
        "swebhdfs",
        "abfs",
        "abfss",
        "wasb",
        "wasbs",
        "azure",
        "az",
    ];

    // Schemes that name the same store.
    private string Family =>
        Scheme switch
        {
            "s3a" => "s3",
            "az" => "azure",
            "abfs" or "wasb" or "wasbs" => "abfss",
            _ => Scheme,
        };

    /// <summary>Returns a location; null if the text is none.</summary>
    public static Location? Find(string text)
    {
        if (OperatingSystem.IsWindows() && text is [_, ':', '\\' or '/', ..])
            text = "/" + text.Replace('\\', '/');
        // Hadoop writes file:/path.
        if (text.StartsWith("file:/", StringComparison.Ordinal) && !text.StartsWith("file://", StringComparison.Ordinal))
            text = text["file:".Length..];
        if ((text.StartsWith('/') ? "file://" + text : text).Split("://", 2) is not [var scheme, var rest])
            return null;
        string[] parts = rest.TrimEnd('/').Split('/');
        scheme = scheme.ToLowerInvariant();
        bool isValid =
            Schemes.Contains(scheme)
            && (scheme == "file") == (parts[0].Length == 0)
            && !parts.Skip(1).Any(static part => part is "" or "." or "..")
            && !rest.Any(static letter => letter == '\\' || char.IsControl(letter))
            && (
                parts[0].Split('@') is [_]
                || (parts[0].Split('@') is [var container, _] && scheme[0] is 'a' or 'w' && !container.Contains(':'))
            );
        return isValid ? new Location(scheme, parts[0], string.Join('/', parts[1..])) : null;
    }

    /// <summary>Parses the folder of a table. Errors do not quote the text, which may hold a secret.</summary>
    /// <exception cref="TableException">It is none.</exception>
    public static Location ParseDestination(string text)
    {
        if (text.AsSpan().ContainsAny('?', '#', '%'))
            throw new TableException(
                TableFailure.Invalid,
                "a destination may not contain '?', '#' or '%'. Endpoints and regions belong to the warehouse locations of the workers"
            );
        return Find(text) is { Path.Length: > 0 and < 800 } found
            ? found
            : throw new TableException(
                TableFailure.Invalid,
                "a destination is the table's own folder, without '..' or credentials: /FOLDER/TABLE, s3://BUCKET/FOLDER/TABLE, "
                    + "hdfs://NAMENODE/FOLDER/TABLE, abfss://CONTAINER@ACCOUNT.dfs.core.windows.net/TABLE or catalog://CATALOG/NAMESPACE/TABLE"
            );
    }

    /// <summary>Returns the path of a location below this one; null for other locations.</summary>
    public string? KeyOf(Location? inner) =>
        inner is null || inner.Family != Family || !inner.Authority.Equals(Authority, StringComparison.OrdinalIgnoreCase) ? null
        : Path.Length == 0 ? (inner.Path.Length > 0 ? inner.Path : null)
        : inner.Path.StartsWith(Path + "/", StringComparison.Ordinal) ? inner.Path[(Path.Length + 1)..]
        : null;

    public bool IsSameAs(Location? other) => other is not null && KeyOf(other with { Path = $"{other.Path}/x".TrimStart('/') }) == "x";

    public override string ToString() => $"{Scheme}://{Authority}/{Path}";
}
