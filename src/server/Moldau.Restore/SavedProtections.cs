using Moldau.Metadata.Image;
using Moldau.Tiering.Backups;

namespace Moldau.Restore;

/// <summary>Finds the security features that the brokers of a saved cluster had.</summary>
internal static class SavedProtections
{
    /// <summary>
    /// Returns the features that all brokers had in the end, so that each of their files passes. The rounds of earlier releases do not tell
    /// them: ACLs and SCRAM users are the evidence then.
    /// </summary>
    public static Protections Of(BackupState state, MetadataImage image) =>
        Told(state)
        ?? (image.Acls.Entries.Count > 0 ? Protections.Authorizer : Protections.None)
            | (image.Scram.Credentials.Count > 0 ? Protections.Sasl : Protections.None);

    /// <summary>Returns the features that the rounds tell; null if none does.</summary>
    public static Protections? Told(BackupState state)
    {
        RoundHeader[] told = [.. state.LastRounds.Values.Where(static round => round.Traits is not null)];
        if (told.MaxBy(static round => round.TimeMs) is not { Traits: { } traits } newest)
            return null;
        return told.Where(round => newest.TimeMs - round.TimeMs <= traits.IntervalMs)
            .GroupBy(static round => round.NodeId, static (_, runs) => runs.MaxBy(static round => round.TimeMs)!.Traits!.Value.Protections)
            .Aggregate(static (all, one) => all & one);
    }
}
