namespace Moldau.Storage.Inspection;

/// <summary>Describes damage in a file.</summary>
/// <param name="Path">The file.</param>
/// <param name="Position">The position of the damage; null if it concerns the whole file.</param>
/// <param name="Problem">The description of the damage.</param>
public sealed record FileDamage(string Path, long? Position, string Problem)
{
    public override string ToString() => Position is { } at ? $"{Path}, byte {at}: {Problem}" : $"{Path}: {Problem}";
}
