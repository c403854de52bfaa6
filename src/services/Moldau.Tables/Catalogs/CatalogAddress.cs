namespace Moldau.Tables.Catalogs;

/// <summary>Represents a destination of the form <c>catalog://CATALOG/NAMESPACE/TABLE</c>.</summary>
/// <param name="Namespace">The namespace, with dots between its levels.</param>
internal sealed record CatalogAddress(string Catalog, string Namespace, string Table)
{
    private const string Scheme = "catalog://";

    /// <summary>Returns the address; null if the destination is a folder.</summary>
    /// <exception cref="TableException">It is not valid.</exception>
    public static CatalogAddress? Find(string destination)
    {
        if (!destination.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase))
            return null;
        return
            destination[Scheme.Length..].TrimEnd('/').Split('/') is [var catalog, var space, var table]
            && space.Split('.').Concat(catalog.Split('.')).Append(table).All(IsName)
            ? new CatalogAddress(catalog, space, table)
            : throw new TableException(
                TableFailure.Invalid,
                "a table in a catalog is catalog://CATALOG/NAMESPACE/TABLE, with letters, digits, hyphens and underscores, "
                    + "and dots between the levels of the namespace"
            );
    }

    public override string ToString() => $"{Scheme}{Catalog}/{Namespace}/{Table}";

    private static bool IsName(string name) =>
        name.Length is > 0 and <= 255 && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');
}
