using System.Collections.Immutable;
using Moldau.Broker.Backups;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Tiering.Backups;

namespace Moldau.Restore;

/// <summary>Represents the secrets of a backup, as far as a restore can open them.</summary>
/// <param name="Own">The records that the saved cluster had.</param>
/// <param name="Inherited">Those that it has carried on for clusters before it, oldest first.</param>
/// <param name="Unopened">The encrypted records that a take-over has to carry on.</param>
internal sealed record RestoredSecrets(List<MetadataRecord> Own, List<MetadataRecord> Inherited, ImmutableArray<byte[]> Unopened)
{
    /// <summary>Opens the secrets.</summary>
    /// <exception cref="BackupException">Those of the saved cluster were encrypted with another secret.</exception>
    public static RestoredSecrets Open(SavedMetadata saved, string? secret)
    {
        byte[][] earlier = [.. saved.InheritedSecrets.Where(box => !box.AsSpan().SequenceEqual(saved.Secrets))];
        if (secret is null)
            return new RestoredSecrets([], [], [.. earlier.Append(saved.Secrets).Where(static box => box.Length > 0)]);
        byte[] own =
            saved.Secrets.Length == 0
                ? []
                : SecretBox.Open(saved.Secrets, secret)
                    ?? throw new BackupException($"the secrets of the backup were encrypted with another {BackupConfigKeys.Secret.Name}");
        return new RestoredSecrets(
            PortableMetadata.Decode(own),
            [.. earlier.SelectMany(box => PortableMetadata.Decode(SecretBox.Open(box, secret) ?? []))],
            [.. earlier.Where(box => SecretBox.Open(box, secret) is null)]
        );
    }
}
