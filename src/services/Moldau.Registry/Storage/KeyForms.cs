using System.Collections.Immutable;
using System.Text;

namespace Moldau.Registry.Storage;

/// <summary>
/// Remembers the forms in which keys were written. Versions of Confluent's registry wrote the same key in several ways, for example with and
/// without <c>"subject":null</c>. The topic keeps the last record of each form, so that a deletion needs a tombstone for each.
/// </summary>
internal sealed class KeyForms
{
    // Only keys with another form than today's.
    private ImmutableDictionary<RegistryKey, ImmutableList<string>> earlier = ImmutableDictionary<RegistryKey, ImmutableList<string>>.Empty;

    public KeyForms Copy() => (KeyForms)MemberwiseClone();

    public void Replay(RegistryKey key, byte[] data, bool isTombstone)
    {
        if (data.AsSpan().SequenceEqual(KeyFormat.Write(key)))
            return;
        string form = Encoding.UTF8.GetString(data);
        ImmutableList<string> others = earlier.GetValueOrDefault(key, []).Remove(form);
        ImmutableList<string> forms = isTombstone ? others : others.Add(form);
        earlier = forms.IsEmpty ? earlier.Remove(key) : earlier.SetItem(key, forms);
    }

    /// <summary>Returns the tombstones that delete a key.</summary>
    public IEnumerable<RegistryRecord> Delete(RegistryKey key) =>
        earlier
            .GetValueOrDefault(key, [])
            .Select(static form => new RegistryRecord(Encoding.UTF8.GetBytes(form), null))
            .Append(new RegistryRecord(KeyFormat.Write(key), null));
}
