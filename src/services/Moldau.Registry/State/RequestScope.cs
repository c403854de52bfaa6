using Moldau.Registry.Storage;
using Moldau.Schemas.Compatibility;

namespace Moldau.Registry.State;

/// <summary>Represents what a request sees, and collects the records that it writes.</summary>
/// <param name="options">The configuration of the registry.</param>
/// <param name="state">Its content.</param>
/// <param name="cache">Schemas that were parsed before.</param>
/// <param name="pending">The request.</param>
/// <param name="budget">The work that it may do.</param>
internal sealed class RequestScope(
    RegistryOptions options,
    RegistryState state,
    ParsedSchemaCache cache,
    PendingRequest pending,
    WorkBudget budget
)
{
    // Producers and brokers take batches of 1 MiB by default.
    public const int RecordBytesMax = (1024 * 1024) - 256;

    private readonly IRegistryAccess? access = pending.Access;
    private readonly List<RegistryRecord> records = [];

    public WorkBudget Budget => budget;

    public SchemaParser Parser => field ??= new SchemaParser(this, cache);

    /// <summary>Gets whether there may be something that the sender may not do.</summary>
    public bool HasPermissions => access is not null;

    public RegistryOptions Options => options;

    public RegistryState State => state;

    public IReadOnlyList<RegistryRecord> Records => records;

    /// <exception cref="RegistryException">The record is too large.</exception>
    public void Write(RegistryKey key, byte[] value)
    {
        RegistryRecord record = new(KeyFormat.Write(key), value);
        if (record.Key.Length + value.Length > RecordBytesMax)
            throw RegistryException.TooLarge($"its record would have more than {RecordBytesMax} bytes");
        records.Add(record);
    }

    public void Delete(RegistryKey key) => records.AddRange(state.Delete(key));

    /// <summary>Returns whether the sender may read the schemas of a subject, or the settings of a context.</summary>
    public bool MayRead(SubjectName subject) => access?.Allows(new RegistryPermission(RegistryOperation.Read, subject.Topic)) ?? true;

    /// <exception cref="RegistryException">The sender lacks the permission.</exception>
    public void Check(RegistryOperation operation, params IEnumerable<SubjectName> subjects)
    {
        if (access is null)
            return;
        RegistryPermission? missing = null;
        // Asks for all, so that the server learns them at once, and does not handle the request again for each.
        foreach (SubjectName subject in subjects)
        {
            RegistryPermission needed = new(operation, subject.Topic);
            if (!access.Allows(needed))
                missing ??= needed;
        }

        if (missing is { } first)
            throw RegistryException.Forbidden(access.Explain(first));
    }

    /// <summary>Returns the configuration in effect.</summary>
    public SettingTable ConfigOf(SubjectName subject) => state.Settings.ResolveConfig(subject) ?? SettingTable.Empty;

    /// <summary>Returns the compatibility level in effect.</summary>
    public CompatibilityLevel LevelOf(SettingTable config) => LevelNames.Find(config.TextOf(SettingTable.Level)) ?? options.Compatibility;

    /// <summary>Returns the mode in effect.</summary>
    public string ModeOf(SubjectName subject) => state.Settings.ResolveMode(subject) ?? ModeNames.ReadWrite;

    /// <exception cref="RegistryException">The subject is read-only.</exception>
    public void CheckWritable(SubjectName subject)
    {
        if (ModeOf(subject) is ModeNames.ReadOnly or ModeNames.ReadOnlyOverride)
            throw RegistryException.NotPermitted($"Subject {subject} in context {subject.ContextPrefix} is in read-only mode");
    }

    /// <summary>Returns the result of a computation, which runs and counts only once, however often the request is handled.</summary>
    /// <param name="key">The name of the computation with all of its inputs, apart from those that are in the request.</param>
    /// <param name="work">The work that it takes.</param>
    /// <param name="compute">The computation.</param>
    public T Once<T>(object key, long work, Func<T> compute)
        where T : notnull => pending.Once(key, () =>
        {
            budget.Spend(work);
            return compute();
        });
}
