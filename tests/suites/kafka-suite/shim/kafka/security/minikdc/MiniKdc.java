package kafka.security.minikdc;

import java.io.File;
import java.util.List;
import java.util.Properties;
import kit.BrokerInternalsError;

/** Replaces Kafka's class of the same name, so that SASL tests which need no Kerberos load without the libraries of Apache Directory. */
public class MiniKdc {
    public MiniKdc(Properties config, File dir) {}

    public static Properties createConfig() {
        return new Properties();
    }

    public static MiniKdc start(File dir, Properties config, File keytab, List<String> principals) {
        throw noKerberos();
    }

    public void start() {
        throw noKerberos();
    }

    public String getRealm() {
        throw noKerberos();
    }

    public String getHost() {
        throw noKerberos();
    }

    public int getPort() {
        throw noKerberos();
    }

    public File getKrb5conf() {
        throw noKerberos();
    }

    public void createPrincipal(File keytab, List<String> principals) {
        throw noKerberos();
    }

    public void stop() {}

    private static BrokerInternalsError noKerberos() {
        return new BrokerInternalsError("MiniKdc (no Kerberos server in this kit)");
    }
}
