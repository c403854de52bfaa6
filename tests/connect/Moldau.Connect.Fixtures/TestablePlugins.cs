using Moldau.Connect.Configuration;
using Moldau.Connect.Converters;

namespace Moldau.Connect.Fixtures;

/// <summary>Registers the twins of the plug-ins in Connect's own tests, under their Java names.</summary>
public static class TestablePlugins
{
    private const string Package = "org.apache.kafka.connect.integration.",
        Validation = Package + "ConnectorValidationIntegrationTest$";

    public static ConnectPlugins Create()
    {
        ConnectPlugins plugins = new();
        return plugins
            .AddConnector(Package + nameof(TestableSourceConnector), static () => new TestableSourceConnector())
            .AddConnector(Package + nameof(TestableSinkConnector), static () => new TestableSinkConnector())
            .AddConverter(Validation + "TestConverterWithNoConfigDef", new(), Strings)
            .AddConverter(
                Validation + "TestConverterWithSinglePropertyConfigDef",
                new ConfigDef().Require("prop", ConfigType.Boolean, "A flag."),
                Strings
            );

        Converter Strings(ConnectConfig config, ConverterRoles role) =>
            plugins.CreateConverter("StringConverter", config.Originals, ConverterRoles.Value);
    }
}
