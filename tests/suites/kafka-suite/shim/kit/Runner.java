package kit;

import java.io.FileWriter;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.UniqueId;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Runner RESULTS CLASS[#REGEX] runs the methods of a class that match. It appends one line to RESULTS as each test ends. */
public final class Runner implements TestExecutionListener {
    private final PrintWriter out;
    private final String spec;
    private final Map<String, Long> started = new ConcurrentHashMap<>();
    private final Map<String, TestIdentifier> open = new ConcurrentHashMap<>();
    private final AtomicInteger failed = new AtomicInteger();

    private Runner(PrintWriter out, String spec) {
        this.out = out;
        this.spec = spec;
    }

    public static void main(String[] args) throws IOException {
        String spec = args[1];
        String type = spec.split("#")[0];
        PrintWriter out = new PrintWriter(new FileWriter(args[0], true), true);
        Runner runner = new Runner(out, spec);
        Runtime.getRuntime().addShutdownHook(new Thread(runner::interrupted, "kit-open-tests"));
        LauncherDiscoveryRequestBuilder builder = LauncherDiscoveryRequestBuilder.request()
                                                      .selectors(DiscoverySelectors.selectClass(type))
                                                      .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true");
        if (spec.contains("#")) {
            Pattern pattern = Pattern.compile(spec.substring(spec.indexOf('#') + 1));
            builder.filters(methods(name -> pattern.matcher(name).matches()));
        }
        LauncherDiscoveryRequest request = builder.build();
        Launcher launcher = LauncherFactory.create();
        launcher.execute(request, runner);
        out.flush();
        Runtime.getRuntime().halt(finish(runner));
    }

    private static int finish(Runner runner) {
        NodeProcess.killAll();
        return runner.failed.get() == 0 ? 0 : 1;
    }

    private static PostDiscoveryFilter methods(Predicate<String> wanted) {
        return descriptor ->
               FilterResult.includedIf(descriptor.getSource()
                                           .filter(MethodSource.class::isInstance)
                                           .map(source -> wanted.test(((MethodSource) source).getMethodName()))
                                           .orElse(true));
    }

    /** Returns Class#method, with [n] for the n-th invocation of a template, independent of display names. */
    private static String id(TestIdentifier test) {
        String type = "";
        String method = "";
        StringBuilder index = new StringBuilder();
        for (UniqueId.Segment segment : test.getUniqueIdObject().getSegments()) {
            switch (segment.getType()) {
                case "class":
                    type = segment.getValue();
                    break;
                case "nested-class":
                    type += "$" + segment.getValue();
                    break;
                case "method":
                case "test-template":
                case "test-factory":
                    method = segment.getValue().replaceAll("\\(.*", "");
                    break;
                case "test-template-invocation":
                case "dynamic-test":
                    index.append('[').append(segment.getValue().replace("#", "")).append(']');
                    break;
                default:
                    break;
            }
        }
        return type + (method.isEmpty() ? "" : "#" + method) + index;
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        if (!test.isTest()) return;
        started.put(test.getUniqueId(), System.nanoTime());
        open.put(test.getUniqueId(), test);
    }

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
        if (reason.equals(OneTypePerTest.OTHER_TYPE)) return;
        report(test, "SKIP", 0, reason);
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        boolean passed = result.getStatus() == TestExecutionResult.Status.SUCCESSFUL;
        open.remove(test.getUniqueId());
        if (!test.isTest() && passed) return;
        long milliseconds = test.isTest() ? (System.nanoTime() - started.get(test.getUniqueId())) / 1_000_000 : 0;
        String status = passed ? "PASS" : result.getStatus() == TestExecutionResult.Status.ABORTED ? "SKIP" : "FAIL";
        if (status.equals("FAIL")) failed.incrementAndGet();
        Throwable error = result.getThrowable().orElse(null);
        report(test, status, milliseconds, error == null ? "" : message(error));
        if (error != null) error.printStackTrace();
    }

    /** Returns the shim's own message from the chain of causes, or else that of the exception. */
    private static String message(Throwable error) {
        String found = shimMessage(error, 0);
        return found != null ? found : error.getClass().getSimpleName() + ": " + error.getMessage() + origin(error);
    }

    private static String shimMessage(Throwable error, int depth) {
        if (error == null || depth > 20) return null;
        String message = String.valueOf(error.getMessage());
        int start = Math.max(message.indexOf(BrokerInternalsError.MARK), message.indexOf("EXTERNAL-BROKER-"));
        if (start >= 0) return message.substring(start);
        String found = shimMessage(error.getCause(), depth + 1);
        for (Throwable suppressed : error.getSuppressed())
            if (found == null) found = shimMessage(suppressed, depth + 1);
        return found;
    }

    private static String origin(Throwable error) {
        for (StackTraceElement frame : error.getStackTrace())
            if (!frame.getClassName().startsWith("org.junit.") && !frame.getClassName().startsWith("java.")
                && !frame.getClassName().startsWith("jdk.") && !frame.getClassName().contains(".TestUtils"))
                return " @" + frame.getClassName().replaceAll(".*\\.", "") + "." + frame.getMethodName() + ":" + frame.getLineNumber();
        return "";
    }

    private void interrupted() {
        open.values().forEach(
            test ->
               report(
                test, "TIMEOUT", (System.nanoTime() - started.getOrDefault(test.getUniqueId(), System.nanoTime())) / 1_000_000,
                "class limit reached in " + spec));
    }

    private synchronized void report(TestIdentifier test, String status, long milliseconds, String message) {
        String oneLine = message.replaceAll("[\\t\\r\\n]+", " ");
        out.println(String.join(
            "\t", id(test), status, String.valueOf(milliseconds), test.getDisplayName().replaceAll("[\\t\\r\\n]+", " "),
            oneLine.length() > 400 ? oneLine.substring(0, 400) : oneLine));
    }
}
