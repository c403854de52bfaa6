SELECT customer, sum(total) FROM lake.orders GROUP BY customer ORDER BY customer;
