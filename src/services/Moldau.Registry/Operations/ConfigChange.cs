using System.Text.Json;
using Moldau.Registry.State;
using Moldau.Registry.Storage;

namespace Moldau.Registry.Operations;

/// <summary>Reads and changes the configuration of subjects and contexts.</summary>
internal sealed class ConfigChange(RequestScope scope)
{
    /// <exception cref="RegistryException">The subject has no configuration.</exception>
    public string Get(SubjectName subject, bool isResolved)
    {
        SettingTable? config = isResolved ? scope.State.Settings.ResolveConfig(subject) : scope.State.Settings.FindConfig(subject);
        if (config is null && !isResolved && !IsTop(subject))
            throw RegistryException.NoCompatibility(subject);
        return Write(config ?? SettingTable.Empty);
    }

    /// <summary>Changes the values that a request contains.</summary>
    /// <exception cref="RegistryException">A value is invalid.</exception>
    public string Update(SubjectName subject, JsonElement request)
    {
        if (!subject.IsValid(isSetting: true))
            throw RegistryException.InvalidSubject(subject.FullName);
        Dictionary<string, JsonElement> values = new(scope.State.Settings.FindConfig(subject)?.Values ?? SettingTable.Empty.Values);
        Dictionary<string, JsonElement> changed = new(StringComparer.Ordinal);
        foreach (string name in SettingTable.Names)
        {
            if (!request.TryGetProperty(name == SettingTable.Level ? "compatibility" : name, out JsonElement value))
                continue;
            values.Remove(name);
            if (value.ValueKind == JsonValueKind.Null)
                continue;
            JsonElement? read = name == SettingTable.Level ? ReadLevel(value) : RequestFields.ReadSetting(value, name);
            if (read is { } setting)
                values[name] = changed[name] = setting;
        }

        Check(new SettingTable(changed), new SettingTable(values).Complete(scope.ConfigOf(subject)));
        scope.CheckWritable(subject);
        scope.Write(
            new RegistryKey(RegistryKeyType.Config, subject.FullName),
            SettingFormat.WriteConfig(subject, new SettingTable(values))
        );
        return SettingFormat.AddConfig(new JsonObjectText(), new SettingTable(values), "compatibility").ToString();
    }

    /// <summary>Deletes a configuration, and returns it.</summary>
    /// <exception cref="RegistryException">The subject has none.</exception>
    public string Delete(SubjectName subject)
    {
        SettingTable? config = scope.State.Settings.FindConfig(subject);
        if (config is null && !IsTop(subject))
            throw RegistryException.SubjectNotFound(subject);
        scope.CheckWritable(subject);
        scope.Delete(new RegistryKey(RegistryKeyType.Config, subject.FullName));
        return Write(config ?? SettingTable.Empty);
    }

    private static void Check(SettingTable changed, SettingTable config)
    {
        if (changed.TextOf("alias") is { } alias)
            _ = SubjectName.Read(alias);
        RuleCheck.Check(changed.ObjectOf("defaultRuleSet"), config);
        RuleCheck.Check(changed.ObjectOf("overrideRuleSet"), config);
    }

    private static bool IsTop(SubjectName subject) => subject.FullName.Length == 0 || subject.Context == SubjectName.GlobalContext;

    private static JsonElement ReadLevel(JsonElement value) =>
        LevelNames.Find(value.ToString()) is { } level
            ? JsonElement.Parse($"\"{LevelNames.NameOf(level)}\"")
            : throw RegistryException.InvalidCompatibility();

    private string Write(SettingTable config)
    {
        Dictionary<string, JsonElement> values = new(config.Values);
        values.TryAdd(SettingTable.Level, JsonElement.Parse($"\"{LevelNames.NameOf(scope.Options.Compatibility)}\""));
        return SettingFormat.AddConfig(new JsonObjectText(), new SettingTable(values)).ToString();
    }
}
