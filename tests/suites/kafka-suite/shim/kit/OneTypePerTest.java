package kit;

import java.lang.reflect.Method;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.test.api.ClusterTest;
import org.apache.kafka.common.test.api.ClusterTestDefaults;
import org.apache.kafka.common.test.api.ClusterTests;
import org.apache.kafka.common.test.api.Type;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Kafka runs most @ClusterTest methods twice: with a controller of its own (Isolated) and with broker and controller in one process
 * (Combined). This runs one of the two: Combined for one broker, otherwise Isolated. A test that has only one type runs with that type.
 */
public final class OneTypePerTest implements ExecutionCondition {
    static final String OTHER_TYPE = "runs with the other type of cluster";

    private static final Pattern NAME = Pattern.compile("(.*)\\[\\d+] Type=Raft-(Isolated|Combined)(.*)", Pattern.DOTALL);
    private final Set<String> seen = ConcurrentHashMap.newKeySet();

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        Matcher matcher = NAME.matcher(context.getDisplayName());
        if (context.getTestMethod().isEmpty() || !matcher.matches()) return ConditionEvaluationResult.enabled("");
        String type = matcher.group(2);
        boolean run = wanted(context, type, matcher.group(1) + matcher.group(3));
        return run ? ConditionEvaluationResult.enabled("") : ConditionEvaluationResult.disabled(OTHER_TYPE);
    }

    private boolean wanted(ExtensionContext context, String type, String rest) {
        Method method = context.getRequiredTestMethod();
        ClusterTest[] tests = method.getAnnotation(ClusterTests.class) != null ? method.getAnnotation(ClusterTests.class).value()
            : method.getAnnotation(ClusterTest.class) != null                  ? new ClusterTest[] {method.getAnnotation(ClusterTest.class)}
                                                                               : new ClusterTest[0];
        ClusterTestDefaults defaults = null;
        for (Class<?> owner = context.getRequiredTestClass(); owner != null && defaults == null; owner = owner.getSuperclass())
            defaults = owner.getAnnotation(ClusterTestDefaults.class);
        boolean both = tests.length > 0;
        int brokers = 0;
        for (ClusterTest test : tests) {
            Type[] types = test.types().length > 0 ? test.types() : defaults != null ? defaults.types() : Type.values();
            both &= types.length > 1;
            brokers = Math.max(brokers, test.brokers() > 0 ? test.brokers() : defaults != null ? defaults.brokers() : 1);
        }
        if (both) return type.equals(brokers == 1 ? "Combined" : "Isolated");
        return seen.add(context.getRequiredTestClass().getName() + "#" + method + rest);
    }
}
