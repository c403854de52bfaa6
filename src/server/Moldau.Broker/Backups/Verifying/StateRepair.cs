using Moldau.Protocol;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups.Verifying;

/// <summary>
/// Repairs damaged rounds and metadata. Brokers read each only once, and would not notice; one that starts, and a restore, would fail.
/// Missing ones need no repair: the next rounds write what the store lacks.
/// </summary>
internal static class StateRepair
{
    /// <summary>Reads all objects of the state, and replaces the damaged ones.</summary>
    /// <param name="services">The services of the backup.</param>
    /// <param name="known">The state as this broker has read it.</param>
    /// <param name="cancellation">Ends the work.</param>
    public static async Task RunAsync(BackupServices services, BackupState known, CancellationToken cancellation)
    {
        foreach (string key in await services.Reader.ListAsync(OwnObjects.BackupState, cancellation))
        {
            if (await services.Reader.GetAsync(key, cancellation) is not { } content || BackupCodec.IsIntact(content))
                continue;
            if (ContentOf(key, known) is { } intact)
            {
                await services.PutAsync(key, intact, cancellation);
                services.FoundDamage($"the object {key} is damaged", "it was written again");
            }
            // Unknown metadata stay: without them, a cluster that was formatted again would replace the backup.
            else if (key.StartsWith(OwnObjects.BackupRounds, StringComparison.Ordinal))
            {
                await services.PutAsync(OwnObjects.BackupDamaged + key[OwnObjects.BackupState.Length..], content, cancellation);
                await services.DeleteAsync([key], cancellation);
                services.FoundDamage(
                    $"the object {key} is damaged",
                    $"it was moved to {OwnObjects.BackupDamaged}, and leaders describe their partitions again"
                );
            }
        }
    }

    // A round without the descriptions that later ones have replaced.
    private static byte[]? ContentOf(string key, BackupState known) =>
        key == known.MetadataKey ? BackupCodec.Encode(known.Metadata!)
        : known.Rounds.TryGetValue(key, out RoundHeader? round)
            ? BackupCodec.Encode(
                new BackupRound(round, [.. known.Logs.Values.Where(each => each.Round == round).Select(static each => each.Log)])
            )
        : null;
}
