using Moldau.Hosting.Services;
using Moldau.Metadata.Configuration;
using Moldau.Processes;

namespace Moldau.Broker.Tests.Configuration;

/// <summary>Checks the documentation page of the configuration keys. With MOLDAU_WRITE_DOCS=1 the test updates the page.</summary>
public sealed class ConfigMarkdownTests
{
    private const string Page = "docs/reference/configuration.md";

    [Fact]
    public void The_page_of_keys_is_up_to_date()
    {
        string path = Path.Combine(RepositoryFolder.Root, Page);
        string now = ConfigMarkdown.Write(BuiltInServices.Keys);
        if (Environment.GetEnvironmentVariable("MOLDAU_WRITE_DOCS") == "1")
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, now);
        }

        bool isFresh = File.Exists(path) && File.ReadAllText(path).ReplaceLineEndings("\n") == now;
        Assert.True(
            isFresh,
            $"{Page} is out of date. Update it with: MOLDAU_WRITE_DOCS=1 dotnet run --project tests/server/Moldau.Broker.Tests "
                + $"-- --filter-class {typeof(ConfigMarkdownTests).FullName}"
        );
    }

    [Fact]
    public void Every_key_has_its_row()
    {
        string page = ConfigMarkdown.Write(BuiltInServices.Keys);
        foreach (
            ConfigCatalog catalog in (ConfigCatalog[])
                [BuiltInServices.Keys, ConfigCatalog.Topic, ConfigCatalog.Group, ConfigCatalog.ClientMetrics]
        )
        {
            Assert.Equal(catalog.Keys.Count, catalog.Sections.Sum(section => section.Keys.Count));
            foreach (ConfigKey key in catalog.Keys)
                Assert.Contains($"| `{key.Name}` | ", page, StringComparison.Ordinal);
        }
    }
}
